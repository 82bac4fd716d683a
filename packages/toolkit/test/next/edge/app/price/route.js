export const runtime = 'edge'

export const GET = () => new Response('the price is edge.')
