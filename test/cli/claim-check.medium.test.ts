// Goal: `stele claim check` previews files without a node, and fails on a bad one.
import t from 'tap'
import { example, examplePath } from '../helpers/inputs/claim-files.ts'
import { spawnStele } from '../helpers/stele.ts'

const plan = ['--plan', examplePath('plan.yaml')]

t.test('a claim with its adjudication', { timeout: 120_000 }, async (t) => {
  const { code, stdout } = await spawnStele(['claim', 'check', examplePath('visit.json'), ...plan])
  t.equal(code, 0)
  t.match(stdout, /172\.50 USD in 3 lines/)
  t.match(stdout, /the plan pays 75\.15, the patient 28\.35/)
  t.match(stdout, /36415 .* CO-97 12\.00/)
})

t.test('a claim that is in the file twice is paid once', { timeout: 120_000 }, async (t) => {
  const input = example('visit.837').repeat(2)
  const { stdout } = await spawnStele(['claim', 'check', '-', '--json', ...plan], { input })
  t.match(JSON.parse(stdout).adjudications, [{ paid: 7515 }, { paid: 0, outcome: 'denied' }])
})

t.test('a cancellation does not stop the preview of a batch', { timeout: 120_000 }, async (t) => {
  const input = example('visit.837').replace(':B:1', ':B:8') + example('visit.837')
  const { stdout, stderr } = await spawnStele(['claim', 'check', '-', '--json', ...plan], { input })
  t.match(JSON.parse(stdout).adjudications, [null, { paid: 7515 }])
  t.match(stderr, 'claim 1 of the file asks for no payment')
})

t.test('a bad total', { timeout: 120_000 }, async (t) => {
  const input = example('visit.837').replace('172.5', '170')
  const { code, stdout } = await spawnStele(['claim', 'check', '-', '--json'], { input })
  t.equal(code, 1)
  t.match(JSON.parse(stdout).error, {
    code: 'CLAIM_FILE_UNBALANCED',
    details: { element: 'CLM02', position: 20 },
  })
})
