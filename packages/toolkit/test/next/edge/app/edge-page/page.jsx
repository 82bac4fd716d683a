export const runtime = 'edge'

export default function Page() {
  return <p>the price is edge.</p>
}
