// The operator learns what a second account lacks before she confirms a loss.
import { Command } from 'commander'
import t from 'tap'
import { registerLosses } from '../../cli/commands/custody/losses.ts'
import { formatRestored } from '../../cli/support/text/custody-text.ts'

const CONSEQUENCE = /consents do not apply.*closes the whole chart/

t.test('accept-loss names the consequence when it asks for --yes', async (t) => {
  const custody = new Command()
  registerLosses(custody)
  await t.rejects(custody.parseAsync(['accept-loss', '--config', 'none.yaml'], { from: 'user' }), {
    code: 'USAGE_NOT_CONFIRMED',
    message: CONSEQUENCE,
  })
})

t.test('a failed recovery names it too, because its steps include --yes', async (t) => {
  const failed = [{ subject: 'ab', pack: null, code: 'VAULT_NOT_FOUND' }]
  const report = { charts: 1, packs: 0, failed, withoutTagKey: [], lostRecords: [] }
  t.match(formatRestored(report), CONSEQUENCE)
  t.notMatch(formatRestored({ ...report, failed: [] }), CONSEQUENCE)
})
