// Writes 0b3c5777/feeds.json.gz: the versions that the release's rules make of each input.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { ccda, LOINC, result, section, template } from '../helpers/inputs/ccda.ts'
import { CROSSING_CASES, patientOf } from '../helpers/inputs/crossing-cases.ts'
import { folderOf, importFrom, releasedCheckout } from './release.ts'

const { MemoryChart } = await importFrom(
  releasedCheckout('0b3c5777'),
  'test/helpers/memory-chart.ts',
)

const SPECIMEN = `<specimen><specimenRole><specimenPlayingEntity><name>Cord blood</name>
  </specimenPlayingEntity></specimenRole></specimen>`
const PANEL = `<organizer moodCode="EVN">${template(1)}<code code="58410-2" ${LOINC}/>
  <component>${result('<value xsi:type="PQ" value="13.50" unit="g/dL"/>', SPECIMEN)}</component></organizer>`
const document = { name: 'document', messages: [ccda(section('30954-2', [PANEL]))] }

const feeds = {}
for (const { name, messages } of [...CROSSING_CASES, document]) {
  const charts = {}
  feeds[name] = []
  for (const message of messages) {
    // Other tests send the same cases to the same network.
    const input = message.replaceAll('^^^RIVERSIDE', '-old^^^OLDTOWN')
    const chart = (charts[name === 'document' ? name : patientOf(input)] ??= new MemoryChart())
    const { resources } = await chart.send(input)
    feeds[name].push({ input, versions: resources.map((each) => JSON.stringify(each)) })
  }
}
writeFileSync(join(folderOf('0b3c5777'), 'feeds.json.gz'), gzipSync(JSON.stringify(feeds)))
