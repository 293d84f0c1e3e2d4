// Goal: `stele record check` tells people and scripts what an import would do, without a node.
import { join } from 'node:path'
import t from 'tap'
import { about, bundle, emil, HIV, ndjson, nora, to } from '../helpers/inputs/fhir-files.ts'
import { spawnStele } from '../helpers/stele.ts'

const scan = { content: [{ attachment: { contentType: 'image/png', data: 'iVBORw0KGgo=' } }] }
const chart = [
  nora({ name: [{ given: ['Nora\u001b[2J'], family: 'Aldous' }] }),
  about('Condition', 'dx', { code: HIV }),
  about('Procedure', 'rx', { reasonReference: [to('Condition/dx')] }),
  about('DocumentReference', 'scan', scan),
  about('Observation', undefined, { valueString: 'Seen in the larch ward' }),
]
const dir = t.testdir({
  'chart.json': JSON.stringify(bundle(chart, { link: [{ relation: 'next' }] })),
  'two.json': JSON.stringify(bundle([nora(), emil()])),
  'list.json': JSON.stringify({ words: [{ words: ['larch ward'], topic: 'mental-health' }] }),
})
const check = (args: string[], input = '') =>
  spawnStele(['record', 'check', ...args], { cwd: dir, input })

t.test('the summary names patients, counts, reasons, unjudged parts and warnings', async (t) => {
  const { code, stdout } = await check(['chart.json'])
  t.equal(code, 0)
  t.match(stdout, /^Patient\/nora +Nora.* Aldous +1979-04-02 +\S+B-100 +5$/m)
  t.match(stdout, /^TYPE +N +R +V +TOTAL$[^]*^total +2 +1 +2 +5$/m)
  t.match(stdout, /^Condition\/dx +V +hiv +code \S+86406008/m)
  t.match(stdout, /^Procedure\/rx +V +hiv +follows Condition\/dx$/m)
  t.match(stdout, /^Could not be judged: 1\n.*\nDocumentReference\/scan +R +attachment/m)
  t.match(stdout, /^warning: chart.json: .*"next" link/m)
  t.match(stdout, /^Warnings by kind: more-pages 1, invalid 3$/m)
  t.notOk(stdout.includes('\u001b'), 'a name cannot steer the terminal')
})

t.test('--json lists every resource of standard input, under the options given', async (t) => {
  const options = ['--label-list', join(dir, 'list.json'), '--unreadable', 'V']
  const { code, stdout } = await check(['-', '--json', ...options], ndjson(...chart, emil()))
  t.equal(code, 0)
  t.match(JSON.parse(stdout), {
    resources: [
      { type: 'Patient', id: 'nora', confidentiality: 'N', topics: { length: 0 }, patient: 0 },
      { type: 'Condition', id: 'dx', confidentiality: 'V', topics: ['hiv'] },
      { type: 'Procedure', id: 'rx', confidentiality: 'V', topics: ['hiv'] },
      { type: 'DocumentReference', id: 'scan', confidentiality: 'V' },
      { type: 'Observation', id: null, confidentiality: 'R', topics: ['mental-health'] },
      { type: 'Patient', id: 'emil', patient: 1 },
    ],
    patients: [
      { id: 'nora', resources: 5 },
      { id: 'emil', names: ['Emil Torvik'] },
    ],
  })
  t.same(JSON.parse(stdout).warnings, [])
  t.match(JSON.parse(stdout).warningGroups, [{ kind: 'invalid', count: 3 }])
})

t.test('--confidentiality is a minimum, and --all lists each closed resource', async (t) => {
  const many = Array.from({ length: 2000 }, (_, id) => about('Basic', `${id}`))
  const { stdout } = await check(
    ['-', '--confidentiality', 'R', '--all'],
    ndjson(...chart, ...many),
  )
  t.equal(stdout.match(/^closed /gm)?.length, 2005)
  t.match(stdout, /^total +0 +2003 +2 +2005$/m)
})

t.test('a bundle of two patients is refused', async (t) => {
  t.match(await check(['two.json']), {
    code: 1,
    stderr: /FHIR_SEVERAL_PATIENTS.*two.json.*entry=1/,
  })
})
