// The outbox of a sample network says why its mail server refuses, until the password is corrected.
import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as sdk from '../../../client/portal/index.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { eventually } from '../../helpers/dev.ts'
import { enrolPatient } from '../../helpers/scenes/gateway-patient.ts'

const ADDRESS = 'waiting@failure.example'

export async function showMailFailure(t, { net, smtp }) {
  const passwordFile = join(testDirectory(t), 'password')
  writeFileSync(passwordFile, 'wrong', { mode: 0o600 })
  await net.reopenGateway(1, { mail: { ...smtp.settings, passwordFile } })
  t.teardown(() => net.reopenGateway(1, { mail: smtp.settings }))
  const at = { member: 1, portal: net.gateway(1).portal }
  const patient = { ...(await enrolPatient(net, 1, null)), at }
  await sdk.requestMailCode(patient, ADDRESS, { language: 'en', portal: 1 })

  const failure = async () => (await sdk.readOutbox(at)).failure
  t.match(await eventually(failure, Boolean), { cause: /^signIn$/, reason: /EAUTH 535/ })

  copyFileSync(smtp.settings.passwordFile, passwordFile)
  t.ok(await smtp.next(ADDRESS, /^Confirm/), 'the message that waited arrives')
  await eventually(failure, (found) => !found)
}
