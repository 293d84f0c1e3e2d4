// The ways of closing a fact.
//
// - `binds` are the parties of readers.ts that must not get the fact afterwards.
// - `reach` is what closes with it: the facts of its `type`, or the whole `chart`.
// - `needs` is what the route must not lack, and `fits` any further condition.
// - `isBeforehand`: it comes before the fact arrives.
// - `keepsOut`: the fact is not stored again, and its sender is told.
// - `destroys`: no store may hold the fact afterwards.
// - `undo` opens the fact again, which shows that nothing but the closing had hidden it.
import assert from 'node:assert/strict'
import { setEmergencyChoices } from '../../client/actions/emergency/emergency-choices.ts'
import { appointRepresentative } from '../../client/actions/family/guardians.ts'
import { listWithdrawals, reopenRecords } from '../../client/actions/erasure/reopen-records.ts'
import { skipErasureDelay } from '../../client/actions/erasure/waiting-erasures.ts'
import * as stele from '../../client/index.ts'
import { withdrawDocument } from '../../main/sdk/portal.ts'
import { collectionOf, FACT_IDS, KINDS, RESTRICTED } from './facts.ts'

const HOSPITAL_2 = ['system', 'hospital']
const BY_CONSENT = [...HOSPITAL_2, 'application']
const OTHERS = [...BY_CONSENT, 'emergency', 'link']
const EVERYONE = [...OTHERS, 'keeper', 'patient']
const ERASURE = { binds: EVERYONE, keepsOut: true, destroys: true }
export const ORDINARY_CONSENT = { grantee: { member: 2 }, purposes: ['TREAT'], days: 2 }
/** She treats the ward system of lists.ts as she does hospital 2. */
export const granteesOf = ({ ward }) => [{ member: 2 }, { account: ward.account }]

const WITHDRAWAL = {
  binds: EVERYONE,
  keepsOut: true,
  async undo({ hospital, governanceKey }, { patient: { subject } }) {
    await reopenRecords(hospital, await listWithdrawals(hospital, { subject }), { governanceKey })
  },
}

const recordsOf = ({ fact }) => [stele.fromHex(fact.record)]
const pathOf = ({ fact }) => `${fact.type}/${fact.record}`
const searchOf = ({ fact, patient }) =>
  `${fact.type}?patient=${patient.id}&identifier=${FACT_IDS}|${fact.id}`
const byCode = ({ fact }) => ({ codes: [fact.coding] })
const typesOf = ({ fact }) =>
  fact.kind === 'result' ? [fact.type, 'DiagnosticReport'] : [fact.type]

/** With the types that may hold a copy of the fact, such as documents, files and drugs. */
function otherTypes(story) {
  const all = Object.values(KINDS).map(({ type }) => type)
  all.push('Patient', 'Binary', 'Medication', 'Composition', 'Provenance')
  return all.filter((type) => !typesOf(story).includes(type))
}
const scopesOf = (level, story) =>
  otherTypes(story)
    .map((type) => `${level}/${type}.rs`)
    .join(' ')

async function command(scene, ...args) {
  const { code, stdout, stderr } = await scene.command(...args)
  assert.equal(code, 0, stdout + stderr)
}
const named = ({ patient, fact }) => ['--subject', patient.id, '--record', fact.record]

export function refuse({ client, tags }, rule) {
  const terms = stele.compileDirective({ effect: 'deny', ...rule }, tags, Date.now())
  return stele.setDirective(client, terms)
}

const refusal = (binds, ruleOf, more) => ({
  binds,
  covers: ['consent.direct'],
  async close(_scene, story) {
    story.refusal = (await refuse(story.patient, ruleOf(story))).consent
  },
  undo: (_scene, story) => stele.revokeConsent(story.patient.client, story.refusal),
  ...more,
})

const forbidden = (ruleOf, needs) =>
  refusal(EVERYONE, (story) => ({ actions: ['collect'], ...ruleOf(story) }), {
    needs,
    isBeforehand: true,
    destroys: true,
    fits: (route) => !route.isAtomic,
  })

const narrowed = (limitOf, more) => ({
  binds: HOSPITAL_2,
  covers: ['consent.amend'],
  async close(_scene, story) {
    const { client, tags } = story.patient
    for (const { grantee, consent } of story.consents) {
      const choices = { ...ORDINARY_CONSENT, grantee, ...limitOf(story) }
      await stele.amendConsent(client, { consent, replaces: 1, choices, tags })
    }
  },
  ...more,
})

const raised = (entry, targetOf, needs) => ({
  binds: OTHERS,
  covers: [entry, 'charts.relabel'],
  needs,
  // The hospital cannot change what her application wrote.
  fits: (route) => route.applicationOf !== 'patient',
  close(scene, story) {
    // A FHIR write may lower a level on purpose, so the sender's later copies have the label too.
    story.fact.isRestricted = true
    const patch = [{ op: 'add', path: '/meta/security', value: [RESTRICTED] }]
    const headers = { 'content-type': 'application/json-patch+json' }
    return scene.ok(1, 'PATCH', targetOf(story), patch, headers)
  },
})

async function revokeAll(signer, { patient, consents }) {
  const directives = await stele.listDirectives(patient.client)
  for (const id of [
    ...consents.map(({ consent }) => consent),
    ...directives.map((each) => each.id),
  ])
    await stele.revokeConsent(signer, id, { patient: patient.subject })
}

const optOut = (_scene, { patient }) => setEmergencyChoices(patient.client, { optedOut: true })

export const CLOSINGS = {
  'she erases the record': {
    ...ERASURE,
    covers: ['charts.erase', 'charts.eraseLinked'],
    close: (_scene, story) => stele.eraseRecords(story.patient.client, recordsOf(story)),
  },
  'she erases the record and its copies': {
    ...ERASURE,
    covers: ['charts.erase'],
    close(_scene, { patient, holders }) {
      const records = holders.map(({ record }) => stele.fromHex(record))
      return stele.eraseRecords(patient.client, records)
    },
  },
  'she erases everything': {
    ...ERASURE,
    reach: 'chart',
    covers: ['charts.eraseAll', 'consent.carryOptOut', 'consent.carryRefusal'],
    async close(scene, story) {
      await optOut(scene, story)
      await stele.erasePatient(story.patient.client)
    },
  },
  'she refuses a doctor, and erases everything': {
    ...ERASURE,
    reach: 'chart',
    forbidsNewTest: true,
    covers: ['charts.eraseAll'],
    async close(_scene, { patient, doctor, newTest }) {
      await refuse(patient, { actors: [{ account: doctor.account.id }] })
      await refuse(patient, { actions: ['collect'], codes: [newTest.coding] })
      await stele.erasePatient(patient.client)
    },
  },
  'the hospital erases the record': {
    ...ERASURE,
    covers: ['stele record erase', 'charts.completeErasure'],
    close: (scene, story) => command(scene, 'record', 'erase', ...named(story), '--yes'),
  },
  'the hospital erases the record without delay': {
    ...ERASURE,
    covers: ['charts.decideErasure'],
    async close({ hospital, governanceKey }, story) {
      const { subject } = story.patient
      const { erasures } = await stele.eraseRecords(hospital, recordsOf(story), { subject })
      for (const { id } of erasures) await skipErasureDelay(hospital, id, { governanceKey })
    },
  },
  'the hospital erases everything': {
    ...ERASURE,
    reach: 'chart',
    covers: ['stele patient erase'],
    async close(scene, story) {
      await optOut(scene, story)
      await command(scene, 'patient', 'erase', '--subject', story.patient.id, '--yes')
    },
  },
  'the hospital deletes it': {
    ...WITHDRAWAL,
    covers: ['DELETE /fhir/:type/:id'],
    close: (scene, story) => scene.ok(1, 'DELETE', pathOf(story)),
  },
  'the hospital deletes it by a search': {
    ...WITHDRAWAL,
    needs: 'label',
    covers: ['DELETE /fhir/:type'],
    close: (scene, story) => scene.ok(1, 'DELETE', searchOf(story)),
  },
  'the hospital withdraws it': {
    ...WITHDRAWAL,
    covers: ['stele record withdraw', 'charts.withdraw', 'charts.reopen'],
    close: (scene, story) =>
      command(scene, 'record', 'withdraw', ...named(story), '--reason', 'wrong-patient'),
  },
  'its author withdraws it': {
    ...WITHDRAWAL,
    fits: (route) => route.isByStaff === true,
    covers: ['document_withdraw'],
    close({ portal }, { author, patient, fact }) {
      const address = { subject: patient.id, record: fact.record }
      return withdrawDocument(author, portal, address, 'entered-in-error')
    },
  },
  'its application deletes it': {
    ...WITHDRAWAL,
    fits: (route) => route.applicationOf !== undefined,
    covers: ['DELETE /fhir/:type/:id'],
    close: (scene, story) => scene.ok(1, 'DELETE', pathOf(story), undefined, story.writer),
  },
  'she refuses its code': refusal(BY_CONSENT, byCode, { needs: 'code' }),
  'she refuses its type': refusal(BY_CONSENT, (story) => ({ types: typesOf(story) }), {
    reach: 'type',
  }),
  'she refuses its topic': refusal(BY_CONSENT, () => ({ topics: ['hiv'] }), { needs: 'topic' }),
  'she refuses its code in emergencies': refusal(
    ['emergency'],
    (story) => ({ purposes: ['BTG'], ...byCode(story) }),
    { needs: 'code' },
  ),
  'she has refused its code': refusal(
    HOSPITAL_2,
    (story) => ({ actors: granteesOf(story.scene), ...byCode(story) }),
    { needs: 'code', isBeforehand: true },
  ),
  'she has refused its type': refusal(
    HOSPITAL_2,
    (story) => ({ actors: granteesOf(story.scene), types: typesOf(story) }),
    { reach: 'type', isBeforehand: true },
  ),
  'she has forbidden collecting its code': forbidden(byCode, 'code'),
  'she has forbidden collecting its topic': forbidden(() => ({ topics: ['hiv'] }), 'topic'),
  'she opts out of break-glass': {
    binds: ['emergency'],
    reach: 'chart',
    covers: ['consent.direct'],
    close: optOut,
  },
  'a patch raises its level': raised('PATCH /fhir/:type/:id', pathOf),
  'a patch by a search raises its level': raised('PATCH /fhir/:type', searchOf, 'label'),
  'a relabelling raises its level': {
    binds: OTHERS,
    fits: (_route, name) => name === 'FHIR by record put',
    covers: ['stele record relabel'],
    close(scene, story) {
      const list = JSON.stringify({ words: [{ words: [story.fact.word], level: 'R' }] })
      const rules = ['--label-list', scene.file(`${story.number}-list.json`, list)]
      const file = scene.file(`${story.number}.json`, collectionOf(story))
      return command(scene, 'record', 'relabel', '--fhir', file, ...rules, '--yes')
    },
  },
  'it is sent at level R': {
    binds: OTHERS,
    needs: 'label',
    isBeforehand: true,
    covers: [],
    close(_scene, { fact }) {
      fact.isRestricted = true
    },
  },
  'she shares only other types': narrowed((story) => ({ types: otherTypes(story) }), {
    reach: 'type',
  }),
  'she shares only other codes': narrowed(
    ({ controls }) => ({ codes: controls.map(({ coding }) => coding) }),
    // A Binary has no code, and neither has a prescription that cites its drug.
    { needs: 'code', closesParts: true },
  ),
  'she stops sharing': {
    binds: BY_CONSENT,
    reach: 'chart',
    covers: ['consent.revoke'],
    close: (_scene, story) => revokeAll(story.patient.client, story),
  },
  'her representative stops her sharing': {
    binds: BY_CONSENT,
    reach: 'chart',
    covers: ['consent.revokeFor'],
    async close(scene, story) {
      const { subject, client } = await scene.enrolPatient()
      await appointRepresentative(story.patient.client, { representative: subject })
      await revokeAll(client, story)
    },
  },
  'the application gets only other types': {
    binds: ['application'],
    reach: 'type',
    covers: ['app_prepare', 'app_approve'],
    async close(scene, story) {
      story.application = await scene.connectApplication(story.patient, scopesOf('patient', story))
    },
  },
  "the application's scope has a query": {
    binds: ['application'],
    fits: (_route, _name, kind) => kind === 'result' || kind === 'problem',
    covers: ['app_approve'],
    async close(scene, story) {
      const { type, system, codes } = KINDS[story.fact.kind]
      const scope = `${scopesOf('patient', story)} patient/${type}.rs?code=${system}|${codes[1]}`
      story.application = await scene.connectApplication(story.patient, scope)
    },
  },
  "a system's token has only other types": {
    binds: ['system'],
    reach: 'type',
    covers: ['POST /auth/token', 'visit_links'],
    close(_scene, story) {
      story.systemScope = scopesOf('system', story)
    },
  },
}
