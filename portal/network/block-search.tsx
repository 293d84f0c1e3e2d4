/** The form that finds a block by its height or by a transaction id. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { parseBlockQuery, type BlockQuery } from 'stele/portal'
import { text } from '../text/block.ts'
import { Button } from '../ui/button.tsx'
import { Field, Form } from '../ui/form.tsx'

export interface OpensBlock {
  readonly onOpen: (query: BlockQuery) => void
}

export function BlockSearch({ onOpen }: OpensBlock): JSX.Element {
  const [typed, setTyped] = useState('')
  const [error, setError] = useState<string>()
  function find(): void {
    const query = parseBlockQuery(typed)
    setError(query === undefined ? text.badQuery : undefined)
    if (query !== undefined) onOpen(query)
  }
  return (
    <Form onSubmit={find}>
      <Field type="search" label={text.search} value={typed} onInput={setTyped} error={error} />
      <div class="actions">
        <Button submit>{text.find}</Button>
        <Button kind="quiet" to="/check">
          {text.checkProof}
        </Button>
      </div>
    </Form>
  )
}
