/** Each test's latest result, and the few before it. */
import type { JSX } from 'preact'
import { chartWords, dateWords } from 'stele/summary'
import type { Flag, Item, Line, Result, Source } from 'stele/summary'
import { text } from '../text/summary.ts'
import { Flags } from './flags.tsx'

export function ResultsTable(props: {
  readonly results: readonly Result[]
  readonly items: readonly Item[]
  readonly onOpen: (line: Pick<Line, 'records'>) => void
}): JSX.Element {
  const { results, items, onOpen } = props
  const flagsOf = new Map(items.map(({ record, flags }) => [record, flags]))
  const columns = results.reduce((most, { earlier }) => Math.max(most, earlier.length), 0)
  const cell = (
    one: Pick<Source, 'text' | 'date'>,
    records: readonly Source[],
    flags: readonly Flag[] = [],
  ): JSX.Element => (
    <button class="line" type="button" onClick={() => onOpen({ records })}>
      <bdi class="line-name record-value">{one.text}</bdi> <Flags item={{ flags }} />
      <small>{dateWords(one.date, { withTime: true }) || chartWords.summary.undated}</small>
    </button>
  )
  return (
    <div class="panel results-table">
      <table aria-label={text.resultsTable}>
        <thead>
          <tr>
            <th scope="col">{text.test}</th>
            <th scope="col">{text.latest}</th>
            {columns > 0 && (
              <th scope="col" colSpan={columns}>
                {text.earlier}
              </th>
            )}
          </tr>
        </thead>
        <tbody>
          {results.map(({ name, range, remarks, value, date, flags, records, earlier }, row) => (
            <tr key={row}>
              <th scope="row">
                <button class="line" type="button" onClick={() => onOpen({ records })}>
                  <bdi>{name}</bdi>
                  <small>{range && chartWords.range(range)}</small>
                  <small>{remarks.join('; ')}</small>
                </button>
              </th>
              <td>{cell({ text: value, date }, records, flags)}</td>
              {Array.from({ length: columns }, (_, at) => earlier[at]).map((one, at) => (
                <td key={at}>{one && cell(one, [one], flagsOf.get(one.record))}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}
