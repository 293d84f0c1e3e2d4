// Goal: the heap that `stele record check` needs does not grow with its input.
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { about, HIV, ndjson, nora, to } from '../helpers/inputs/fhir-files.ts'
import { bySize } from '../helpers/runner/size.ts'
import { spawnStele } from '../helpers/stele.ts'

const { megabytes, linesEach } = bySize({
  usual: { megabytes: 60, linesEach: 400 },
  full: { megabytes: 100, linesEach: 1000 },
})
const OBSERVATIONS = megabytes * linesEach

t.test(`${megabytes} MB of NDJSON are checked with a heap of 48 MB`, async (t) => {
  const path = join(t.testdir(), 'large.ndjson')
  const valueString = '1234567890'.repeat(100_000 / linesEach)
  for (let part = 0; part < megabytes; part++) {
    const more = { valueString, ...(part % 2 === 0 && { focus: [to('Condition/last')] }) }
    const lines = Array.from({ length: linesEach }, (_, n) =>
      about('Observation', `${part}-${n}`, more),
    )
    appendFileSync(path, ndjson(...lines))
  }
  appendFileSync(path, ndjson(nora(), about('Condition', 'last', { code: HIV })))
  const env = { STELE_NODE_FLAGS: '--max-old-space-size=48 --max-semi-space-size=4' }
  const { code, stdout } = await spawnStele(['record', 'check', path, '--json'], { env })
  t.equal(code, 0)
  const levels = JSON.parse(stdout).resources.map(
    ({ confidentiality }: { confidentiality: string }) => confidentiality,
  )
  t.same(
    [levels.length, levels.filter((level: string) => level === 'V').length],
    [OBSERVATIONS + 2, OBSERVATIONS / 2 + 1],
  )
})
