/** The requests that both fill the fixture of 0.5.0 and read it again. All data is made up. */
import { join } from 'node:path'
import type { Fixture } from '../full/open.ts'
import { waitUntil } from '../network.ts'

/** The people whom staff have appointed, by the names of their wallets. */
export const REPRESENTATIVES = {
  parent: { name: 'Pia Keller', birthDate: '1988-09-10', ward: 'kit', relationship: 'parent' },
  carer: { name: 'Paul Moser', birthDate: '1960-02-03', ward: 'olga', relationship: 'legal' },
}
/** Patients with the same records, and the commands with which each made her emergency choices. */
export const EMERGENCY_CHOICES = {
  unclaimed: [],
  undecided: [],
  refuses: ['emergency deny-current'],
}
export const MAILBOX = { address: 'ben@example.org', language: 'es', portal: 1 }

/** Opens a wallet that may have no account yet. */
export const openWallet = (f: Fixture, name: string) =>
  f.node.openWallet(
    join(f.folder, 'people', name, 'wallet.json'),
    f.read(`people/${name}/passphrase`).trim(),
  )

/** Returns the patient's newest request under Approvals. */
export async function approvalRequest(f: Fixture, patient: string) {
  const { client, at } = await f.person('weber')
  const filter = { patient: f.notes.accounts[patient] }
  const [request] = await f.portal.listApprovalRequests(client, at, filter)
  return request
}

/** An officer types the code of the new wallet, and approves Remy's recovery as the portal does. */
export async function approveRecovery(f: Fixture, officer: string): Promise<void> {
  const { client, at } = await f.person(officer)
  const { id, patient } = await approvalRequest(f, 'remy')
  const keys = f.family.publicKeysOf((await openWallet(f, 'remy-new')).keys(0))
  await f.portal.confirmShortCode(client, at, { id, code: f.family.fingerprintOf(keys) })
  await f.family.startPetition(client, { subject: f.sdk.fromHex(patient), aim: 'recovery', keys })
}

export async function paperChoices(f: Fixture) {
  const { client, at } = await f.person('weber')
  return f.portal.listPaperChoices(client, at, f.notes.accounts.pablo)
}

/** The second officer approves Pablo's only waiting choice. */
export async function approvePaperChoice(f: Fixture): Promise<void> {
  const [{ id }] = (await paperChoices(f)).waiting
  await f.portal.decidePaperChoice((await f.person('weber')).client, id, true)
}

/** Lists Ben's messages in the first gateway's outbox, newest first. */
export const outbox = async (f: Fixture) =>
  (await f.portal.listOutbox(f.gateway(1))).filter(({ to }) => to === MAILBOX.address)

export async function feedQueue(f: Fixture) {
  const { client, at } = await f.person('adler')
  return f.portal.getFeedQueue(client, at)
}

export const waitForEmptyQueue = (f: Fixture) =>
  waitUntil('the queue to empty', async () => {
    const { isRecovered, queued } = await feedQueue(f)
    return isRecovered && queued === 0
  })

/** Finds the records and the original messages that name a drug. */
export const naming = (resources, drug: string) =>
  resources.filter((each) => (originalOf(each) ?? JSON.stringify(each)).includes(drug))

/** Returns the text of the HL7 v2 message, if the resource keeps one. */
export function originalOf({ resourceType, content }): string | undefined {
  if (resourceType !== 'DocumentReference') return undefined
  const text = atob(content[0].attachment.data ?? '')
  return text.startsWith('MSH|') ? text : undefined
}
