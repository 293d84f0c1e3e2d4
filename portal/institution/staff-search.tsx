/** Searches the institution's staff at the gateway, once the typing pauses. */
import type { JSX } from 'preact'
import { searchStaff, type StaffPage } from 'stele/portal'
import { Loaded, useLoad } from '../ui/load.tsx'
import { useStaff } from './use-staff.ts'

const TYPING_PAUSE_MS = 400

export function Found(props: {
  readonly search: string
  readonly children: (page: StaffPage) => JSX.Element
}): JSX.Element {
  const { client, at } = useStaff()
  const found = useLoad(
    async (signal) => {
      await new Promise((resolve) => setTimeout(resolve, TYPING_PAUSE_MS))
      signal.throwIfAborted()
      return searchStaff(client, at, props.search)
    },
    [client, props.search],
  )
  return <Loaded load={found}>{props.children}</Loaded>
}
