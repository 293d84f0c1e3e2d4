/** Uses everything in the fixture of release 0.5.0, under the rules in `../full/reading.ts`. */
import type { Fixture } from '../full/open.ts'
import { call, codeOf, pick, reading, resourcesOf, stored, type Readings } from '../full/reading.ts'
import * as earlier from '../full/readings.ts'
import { waitUntil } from '../network.ts'
import { get, readChart, TREATMENT, valuesAt, valuesIn } from '../protocol-3/requests.ts'
import { breakGlass, clinicalNames, departedChart, messageIds } from '../protocol-4/readings.ts'
import { asPatient, custodyStatus, importWeight, READER } from '../protocol-4/requests.ts'
import { SUCCESSOR } from '../protocol-4/requests.ts'
import { DEPARTMENT_READINGS } from './departments.ts'
import { POTASSIUM, SODIUM } from './messages.ts'
import { approvalRequest, approvePaperChoice, approveRecovery } from './requests.ts'
import { EMERGENCY_CHOICES, MAILBOX, openWallet, outbox, paperChoices } from './requests.ts'
import { REPRESENTATIVES, waitForEmptyQueue } from './requests.ts'

/** Returns the names of the drugs that a client reads in a patient's chart. */
async function drugsFor(f: Fixture, client, patient: string, purpose = 'TREAT') {
  const subject = f.sdk.fromHex(f.notes.accounts[patient])
  const { resources } = await f.sdk.readChart(client, { ...TREATMENT, subject, purpose })
  return clinicalNames(resources.map(({ bytes }) => JSON.parse(Buffer.from(bytes))))
}

/** Leaves out when the appointment ends, which a later release may correct. */
async function appointment(f: Fixture, who: keyof typeof REPRESENTATIVES) {
  const { ward } = REPRESENTATIVES[who]
  const [{ client, at }, rao] = await Promise.all([f.person('weber'), f.person('rao')])
  const listed = await f.portal.listRepresentatives(client, at, f.notes.accounts[ward])
  await asPatient(f, who, `chart --for ${ward} --reason care --out ${ward}.json`)
  return {
    listed: listed.map((each) => ({
      ...pick(each, 'account', 'name', 'state', 'level', 'byStaff'),
      grounds: pick(each.grounds, 'relationship', 'proof', 'level', 'invitedBy', 'invitedMs'),
    })),
    read: clinicalNames(resourcesOf(JSON.parse(f.read(`${ward}.json`)))),
    shared: await drugsFor(f, rao.client, ward),
  }
}

export const OFFLINE: Readings = pick(earlier.OFFLINE, 'a data folder replays', 'snapshot')

export const ONLINE: Readings = {
  // This comes first, so that the recovery's delay of ten seconds passes during the other readings.
  'a recovery is open': reading(['"collecting"', '"needed":2', 'Sam remy'], async (f) => {
    const request = await approvalRequest(f, 'remy')
    await approveRecovery(f, 'weber')
    return pick(
      request,
      'kind',
      'state',
      'patient',
      'name',
      'keys',
      'petition',
      'approvals',
      'needed',
    )
  }),
  'queued messages are charted once': reading(
    ['"potassium":[4.7],"sodium":[139.5]', '["CORRECTION","FIRST","NEW"]', '[4.7,4.1]', '[131.5]'],
    async (f) => {
      await waitForEmptyQueue(f)
      const { resources } = await readChart(f, 'quincy', 'quincy')
      const { record } = resources.find(({ valueQuantity }) => valueQuantity?.value === 4.7)
      const versions = resourcesOf(await get(f, 1, `Observation/${record}/_history`))
      const { patients } = await call(f, 'adler', 'findOwnPatients', { text: 'nell' })
      return {
        potassium: valuesIn(resources, POTASSIUM),
        sodium: valuesIn(resources, SODIUM),
        originals: messageIds(resources),
        versions: versions.map(({ valueQuantity }) => valueQuantity.value),
        newcomer: await Promise.all(patients.map(({ account }) => valuesAt(f, 1, account, SODIUM))),
        held: (await call(f, 'adler', 'feed.held')).items.map(({ controlId }) => controlId),
      }
    },
  ),
  'a waiting e-mail is delivered': reading(['"namesDevice":true', MAILBOX.address], async (f) => {
    await waitUntil('the e-mail', async () => stored(f, await outbox(f)).length > 1)
    const { choice } = await call(f, 'ben', 'mail_status', pick(MAILBOX, 'language', 'portal'))
    const messages = stored(f, await outbox(f)).map((each) => ({
      ...pick(each, 'to', 'language', 'timeMs'),
      namesDevice: each.subject.includes('dispositivo'),
    }))
    return { choice, messages }
  }),
  'the succession has ended': reading(['"successor":2', '[51.5,52.5,53.5]'], async (f) => {
    const { members, groups } = await custodyStatus(f)
    const before = await departedChart(f)
    await importWeight(f, SUCCESSOR.folder, 53.5)
    return {
      members: members.map((each) => pick(each, 'member', 'present', 'successor')),
      holders: [...new Set(groups.map(({ holders }) => holders.join()))],
      before,
      after: await departedChart(f),
    }
  }),
  'a parent acts for a child': reading(['"parent"', '"read":["lithium","warfarin"]'], (f) =>
    appointment(f, 'parent'),
  ),
  'a carer acts for an adult': reading(['"legal"', '"read":["warfarin"]'], (f) =>
    appointment(f, 'carer'),
  ),
  'choices on paper': reading(
    ['["refusal","sharing"]', '"rao":["warfarin"]', '"hospital":["warfarin"]', 'ACCESS_DENIED'],
    async (f) => {
      const [rao, castellano] = await Promise.all([f.person('rao'), f.person('castellano')])
      const { inForce, waiting } = await paperChoices(f)
      await approvePaperChoice(f)
      const path = `MedicationRequest?patient=${f.notes.accounts.pablo}`
      return {
        statuses: inForce.map(({ status }) => status).sort(),
        consents: inForce.flatMap(({ consents }) => consents).sort(),
        waiting: waiting.map((each) => pick(each, 'id', 'kind', 'officer', 'timeMs')),
        rao: await drugsFor(f, rao.client, 'pablo'),
        hospital: clinicalNames(resourcesOf(await get(f, READER, path))),
        castellano: await codeOf(drugsFor(f, castellano.client, 'pablo')),
      }
    },
  ),
  'current items': reading(
    ['"dolutegravir","lithium","pregnancy"', '"second":["sertraline","warfarin"]'],
    async (f) => {
      const shown = {}
      for (const name of Object.keys(EMERGENCY_CHOICES))
        shown[name] = await breakGlass(f, f.notes.accounts[name])
      return shown
    },
  ),
  ...DEPARTMENT_READINGS,
  ...pick(earlier.ONLINE, 'claim at the provider', 'claims', 'device series and spool'),
  'the recovery completes': reading(['["lithium","warfarin"]', 'UNAUTHENTICATED'], async (f) => {
    const isComplete = async () => (await approvalRequest(f, 'remy')).state === 'completed'
    await waitUntil('the recovery', isComplete)
    const wallet = await openWallet(f, 'remy-new')
    const account = f.sdk.fromHex(f.notes.accounts.remy)
    await f.family.finishRecovery(f.clientOf(undefined), wallet, { account, member: 1 })
    const lost = await f.person('remy')
    return {
      read: await drugsFor(f, f.clientOf(wallet.account(0)), 'remy', 'PATRQT'),
      lostWallet: await codeOf(f.sdk.listDirectives(lost.client, { consistency: 'linearizable' })),
    }
  }),
}
