import type { ComponentChildren, JSX } from 'preact'

interface FactProps {
  readonly name: string
  readonly children: ComponentChildren
}

/** One entry of a description list. */
export function Fact({ name, children }: FactProps): JSX.Element {
  return (
    <>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </>
  )
}
