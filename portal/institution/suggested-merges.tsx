/** The pairs of patients who are probably one person, a few at a time. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { suggestDuplicatePatients } from 'stele/portal'
import type { PatientDetails, PatientPair, SuggestionPlace } from 'stele/portal'
import { dateWords } from 'stele/summary'
import { text } from '../text/staff/patient-merges.ts'
import { Button } from '../ui/button.tsx'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'
import { useStaff } from './use-staff.ts'

const detailOf = ({ birthDates: [born = ''], identifiers: [number] }: PatientDetails): string =>
  text.bornWith(dateWords(born), number?.value)

export function SuggestedMerges(props: {
  /** The list is loaded again when this changes. */
  readonly lastChange: unknown
  readonly onCompare: (pair: PatientPair) => void
}): JSX.Element {
  const { client, at } = useStaff()
  const [place, setPlace] = useState<SuggestionPlace>()
  const page = useLoad(
    () => suggestDuplicatePatients(client, at, place),
    [client, place, props.lastChange],
  )
  useEffect(() => {
    if (page.value?.items.length === 0 && page.value.next) setPlace(page.value.next)
  }, [page.value])
  return (
    <Card title={text.likely} lead={text.likelyLead}>
      <Loaded load={page}>
        {({ items, next }) => (
          <>
            <List>
              {items.map(({ from, into }) => (
                <Row
                  key={from.account + into.account}
                  title={text.both(from.names[0]!, into.names[0]!)}
                  detail={`${detailOf(from)} · ${detailOf(into)}`}
                  onClick={() => props.onCompare({ from: from.account, into: into.account })}
                />
              ))}
            </List>
            {items.length === 0 && <p>{next ? text.looking : text.noneLikely}</p>}
            {next && <Button onClick={() => setPlace(next)}>{text.more}</Button>}
          </>
        )}
      </Loaded>
    </Card>
  )
}
