/** The notes that Home and Sharing both show about the list of consents. */
import type { JSX } from 'preact'
import type { Sharing } from 'stele/portal'
import { text as common } from '../text/common.ts'
import { text } from '../text/sharing.ts'
import { Button } from '../ui/button.tsx'
import { Note } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { LimitedNote } from './limited-note.tsx'
import { usePlaces } from './sharer.ts'

interface Props {
  readonly sharing: Sharing
  readonly onRetry: () => void
}

export function ListState(props: Props): JSX.Element {
  return (
    <>
      <LimitedNote>{text.limited.list}</LimitedNote>
      <UnreadOrEmpty {...props} />
    </>
  )
}

/** Says that the list is empty only if every hospital was read. */
function UnreadOrEmpty(props: Props): JSX.Element {
  const { groups, unread } = props.sharing
  const places = usePlaces()
  if (unread.length > 0) {
    return (
      <Note tone="warning">
        <p>{text.unread(places(unread))}</p>
        <Button onClick={props.onRetry}>{common.retry}</Button>
      </Note>
    )
  }
  if (groups.some(({ effect }) => effect === 'permit')) return <></>
  return <Empty icon="shield" title={text.nobody} />
}
