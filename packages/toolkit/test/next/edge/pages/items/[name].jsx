import { readFile } from 'node:fs/promises'

export const getStaticPaths = () => ({ paths: ['/items/tea'], fallback: false })

export async function getStaticProps() {
  return { props: { text: `the price is ${await readFile(process.env.PRICE_FILE, 'utf8')}.` } }
}

export default function Item({ text }) {
  return <p>{text}</p>
}
