export { POST } from '../revalidate/route'

export const runtime = 'edge'
