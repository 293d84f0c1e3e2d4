/** A Bundle as its summary and its own text. The patient's preview and the doctor's viewer share it. */
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { bundleEntries, codesOf, conceptWords, dateWords, listOf, objectOf } from 'stele/summary'
import {
  setLocalTime,
  summarize,
  textOf,
  textsAt,
  typeWords,
  type Json,
  type ReadOptions,
} from 'stele/summary'
import { narrativeText } from '../chart/narrative.ts'
import { PatientHeading } from '../chart/patient-heading.tsx'
import { zoneWords } from '../chart/printing.ts'
import { SummaryView } from '../chart/summary-view.tsx'
import { text } from '../text/link-viewer.ts'
import { joinWords } from '../ui/format.ts'
import { Card, Note } from '../ui/page.tsx'
import './health-links.css'

const ALERTS = '104605-1'
/** The sections whose entries the summary shows. */
const SUMMARIZED = /^(?:48765-2|10160-0|11450-4|30954-2|8716-3)$/
const SHOWN =
  /^(?:Composition|Patient|Practitioner\w*|Organization|Encounter|Specimen|Device\w*|AllergyIntolerance|Condition|Medication\w*|Observation|DiagnosticReport)$/
const DEPTH_MAX = 8

const sectionsOf = (parent: Json, depth = 0): Json[] =>
  listOf(depth < DEPTH_MAX ? parent['section'] : [])
    .map(objectOf)
    .flatMap((each) => [each, ...sectionsOf(each, depth + 1)])

function inLocalTime<T>(write: () => T): T {
  setLocalTime(true)
  try {
    return write()
  } finally {
    setLocalTime(false)
  }
}

function read(bundle: Json, options: ReadOptions) {
  const entries = bundleEntries(bundle, text.source)
  // The bundle's own text has the zones of its records, and is compared with lines that do too.
  const { patient: _patient, past: _past, ...lists } = summarize(entries, options)
  const lines = Object.values(lists).flat()
  const texts = new Set(lines.map((line) => line.text))
  const records = new Set(textsAt(lines, 'records.record'))
  const composition =
    entries.find(({ json }) => json?.['resourceType'] === 'Composition')?.json ?? {}
  const sections = sectionsOf(composition).map((each) => {
    const [code = ''] = codesOf(each['code'])
    const words = narrativeText(textsAt(each, 'text.div').join(''))
    const isSummarized =
      SUMMARIZED.test(code) && Boolean(listOf(each['entry'])[0] ?? each['emptyReason'])
    return {
      code,
      title: textOf(each['title']) || conceptWords(each['code']) || text.section,
      words,
      isRepeated: isSummarized || words.split('\n').every((line) => texts.has(line)),
    }
  })
  const alerts = sections
    .flatMap(({ code, words }) => (code === ALERTS ? words.split('\n') : []))
    .filter((line) => line && !texts.has(line))
  const unlisted = entries.filter(({ record }) => !records.has(record))
  const types = new Set(textsAt(unlisted, 'json.resourceType').filter((type) => !SHOWN.test(type)))
  return {
    summary: inLocalTime(() => summarize(entries, options)),
    alerts,
    sections: sections.filter(({ code, words }) => words && code !== ALERTS),
    others: [...types].map(typeWords),
    date: textOf(composition['date']) || textOf(bundle['timestamp']),
  }
}

export function BundleView({
  bundle,
  options,
}: {
  readonly bundle: Json
  readonly options: ReadOptions
}): JSX.Element {
  const { summary, alerts, sections, others, date } = useMemo(() => read(bundle, options), [bundle])
  return (
    <div class="stack bundle">
      <PatientHeading summary={summary} />
      <p>
        {date && text.made(dateWords(date, { isLocal: true }))} {zoneWords()}
      </p>
      {alerts.length > 0 && (
        <Note tone="warning">
          <p class="written">{alerts.join('\n')}</p>
        </Note>
      )}
      <SummaryView summary={summary} />
      {sections.length > 0 && (
        <div class={sections.every(({ isRepeated }) => isRepeated) ? 'no-print' : undefined}>
          <Card title={text.written}>
            {sections.map(({ title, words, isRepeated }, at) => (
              <details key={at} open={!isRepeated}>
                <summary>{title}</summary>
                <p class="written">{words}</p>
              </details>
            ))}
          </Card>
        </div>
      )}
      {others.length > 0 && <Note>{text.others(joinWords(others))}</Note>}
    </div>
  )
}
