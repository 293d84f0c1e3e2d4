// People to sign in as, and the SDK's answers about them.
import { randomBytes } from 'node:crypto'
import { fingerprintOf, publicKeysOf } from '../../../client/family/index.ts'
import { createWallet, keysFromSeeds, toHex } from '../../../client/index.ts'
import { hexKeys } from '../../../client/portal/approvals.ts'
import { DAY_MS } from '../../../primitives/time.ts'

export const newId = () => new Uint8Array(randomBytes(32))
export const CHAIN = newId()
export const SOON_MS = Date.now() + 30 * DAY_MS
export const aged = (years) => `${new Date().getFullYear() - years}-01-01`
export const PROOF = 'Passport and <b>certificate</b>'
export const shownOn = (page) => page.locator('main').innerText()
export const buttonsNamed = (page, name) => page.getByRole('button', { name }).count()
/** The fragment of a link that staff or a patient have made. */
export const linkTo = (kind, member = 1) => `/${kind}?at=${member}&code=${'a'.repeat(32)}`

/** The keys of a new phone, as an approval request names them, and their short code. */
export function newPhone() {
  const keys = publicKeysOf(keysFromSeeds(newId(), newId()))
  return { keys, hex: hexKeys(keys), code: fingerprintOf(keys) }
}

/** Each account has `member`, and `add`, which names the wallet's method for its kind. */
function personWith(name, accounts, standing) {
  const wallet = createWallet({ chain: CHAIN })
  const ids = accounts.map(({ member, add }) => {
    const { index } = wallet[add](member)
    wallet.setAccount(index, newId())
    if (add === 'addRecovery') wallet.setTagKey(index, newId())
    return wallet.account(index).id
  })
  const answers = { provenStanding: { suspended: false, ...standing } }
  return { name, wallet, ids, id: ids[0], account: ids[0] && toHex(ids[0]), answers }
}

export const staff = (name, role) =>
  personWith(name, [{ member: 1, add: 'addRelation' }], { kind: 'clinician', role })

export function patient(name, members = [1]) {
  const accounts = members.map((member) => ({ member, add: 'addRecovery' }))
  const person = personWith(name, accounts, { kind: 'patient' })
  person.wallet.setHolder({ name, birthDate: '1970-01-02' })
  return person
}

/** He has no chart, and one account with which to act for others. */
export const carer = (name) =>
  personWith(name, [{ member: 1, add: 'addActing' }], { kind: 'patient' })

export const withAnswers = (person, answers) => ({
  ...person,
  answers: { ...person.answers, ...answers },
})

/** Nodes refuse such an account everything but its own row, its family and its notices. */
export const locked = (person) =>
  withAnswers(person, { provenStanding: undefined, getAccountRow: { suspended: true } })

export const ADMINISTRATOR = staff('Kim Adler', 'administrator')
export const OFFICER = staff('Jo Weber', 'privacy-officer')

export const familyOf = (subject, changes) => ({
  subject,
  circle: null,
  barsOfficers: false,
  representatives: [],
  attested: false,
  officersBarredUntilMs: 0,
  petitions: [],
  ...changes,
})

export const petitionOf = (subject, changes) => ({
  id: newId(),
  subject,
  aim: 'recovery',
  appointment: null,
  keys: null,
  state: 'collecting',
  open: true,
  by: 'officers',
  approvals: [ADMINISTRATOR.id],
  needed: 2,
  readyMs: null,
  untilMs: SOON_MS,
  ...changes,
})

/** A patient for whom the helper acts with each of his accounts, as the switch between people lists her. */
export function wardOf(helper, name, level = 'N') {
  const accounts = helper.wallet.relations.map(({ index, member, account }) => ({
    ...familyOf(newId(), { representatives: [{ account, level }] }),
    member,
    relation: index,
    isRepresentative: true,
    isGuardian: false,
  }))
  return { key: name, name, accounts }
}

export const helped = (people, ended = []) => ({ people, ended, isIncomplete: false })

/** A carer whose portal opens his only ward's chart. */
export function actingFor(name, level) {
  const helper = carer('Paul Moser')
  const ward = wardOf(helper, name, level)
  return { ...withAnswers(helper, { syncWards: helped([ward]) }), ward }
}

export const noticeOf = (subject, kind, event = {}, changes = {}) => ({
  id: toHex(newId()),
  kind,
  event,
  subject,
  account: subject,
  transaction: newId(),
  height: 1,
  timeMs: Date.now(),
  disputed: false,
  clinician: null,
  staff: [],
  next: null,
  ...changes,
})

/** The answers with which all screens list these notices. */
export const withNotices = (...notices) => ({
  listNotices: { notices, unread: [], stale: false },
  listOwnNotices: { notices, isComplete: true },
})

/** The answer with which a trail has these changes of the account. */
export const withHistory = (changes) => ({
  readAccountHistory: {
    changes: [],
    trailExports: [],
    unnamedClaims: [],
    helpers: {},
    isComplete: true,
    ...changes,
  },
})

export const withLocks = (...entries) => ({
  readLockHistory: {
    entries: entries.map((each) => ({ timeMs: Date.now(), ...each })),
    isComplete: true,
  },
})

export const RAO = {
  account: newId(),
  kind: 'clinician',
  name: 'Dr Rao',
  member: 2,
  institution: 'Lakeside Clinic',
  role: 'physician',
}
export const PEOPLE = new Map([[toHex(RAO.account), RAO]])
export const USUAL_CHOICES = {
  topics: [],
  withUnsorted: false,
  purpose: 'TREAT',
  until: '2099-01-01',
}

/** A rule that names Dr Rao. */
export const ruleOf = (effect, changes) => ({
  parent: 0,
  effect,
  actions: [],
  purposes: [],
  localPurposes: [],
  conditions: [],
  actors: [{ kind: 'account', id: toHex(RAO.account) }],
  ...changes,
})

/** The list of sharings, with one card for each of these terms. By default they share with Dr Rao. */
export function sharingOf(...all) {
  const groups = all.map(({ grantee = { account: RAO.account }, ...changes }, at) => {
    const author = newId()
    const terms = {
      rules: [ruleOf('permit')],
      choices: { ...USUAL_CHOICES, grantee },
      copies: [
        { at: { member: 1, patient: author, account: { id: author } }, consent: { author } },
      ],
      missingAt: [],
      ...changes,
    }
    const { effect } = terms.rules[0]
    return { key: String(at), keys: [], effect, grantee, terms: [terms] }
  })
  return { groups, stopped: [], people: PEOPLE, unread: [] }
}

/** A record of the account `subject`, as a reading returns it. */
export const recordOf = (subject, resource, member = 1) => ({
  subject,
  source: { member, name: ['City Hospital', 'Lakeside Clinic'][member - 1] },
  record: newId(),
  version: 1,
  section: 1,
  descriptor: { resourceType: resource.resourceType, codes: [] },
  bytes: new TextEncoder().encode(JSON.stringify(resource)),
})

export const chartOf = (resources) => ({ resources, missing: [], failed: [] })

/** An opened chart. `news` are the records that have arrived since the last visit. */
export const openedChart = (resources, news = []) => ({
  chart: chartOf(resources),
  isWhole: true,
  loadNews(since) {
    const subjects = new Set(resources.map(({ subject }) => subject))
    const seen = [...subjects].map((subject) => ({ subject, height: 9 }))
    const records = new Set(news.map(({ record }) => toHex(record)))
    return { records, unopened: 0, since: since.length > 0 ? since : seen, seen, unchecked: [] }
  },
})

/** A patient as the desk finds her. */
export function atDesk(name, changes) {
  const found = {
    account: toHex(newId()),
    name,
    birthDate: '1970-01-02',
    hasJoined: true,
    ...changes,
  }
  return { accounts: [found], otherNames: [], numbers: [], deceased: false, ...found }
}

export const finding = (...patients) => ({
  lookUpPatients: { patients, hasMore: false },
  findOwnPatients: patients,
})

export const EVERYWHERE = [{ member: 1, consents: [newId()] }]
const NO_ENTRIES = { entries: [], warnings: [] }

/** The answers of a network on which nothing has happened. */
export const QUIET_ANSWERS = {
  fetchChain: { id: CHAIN, genesis: { kind: 'development' } },
  node_info: { protocol: 6 },
  policy_purposes: { items: [] },
  family_wards: { items: [] },
  access_audit: {},
  chart_access: { actions: ['read'] },
  listFeaturesOn: [],
  getPolicy: { implicit: 'deny' },
  getOutageReads: { isOn: false },
  getEmergencyChoices: { optedOut: false, level: 'N', others: [] },
  listAllowedPurposes: [{ purpose: 'TREAT', roles: [] }],
  openStaffSearch: { find: () => ({ people: [RAO], institutions: [], hasMore: false }) },
  // The wallet and its copies.
  checkAccount: undefined,
  ownWalletCopy: { version: 0 },
  putWalletCopy: undefined,
  listErasures: [],
  fetchTagKey: newId(),
  learnTagMeanings: 0,
  restateOwnRefusals: [],
  resendPatientNotes: undefined,
  syncMailAddress: { places: [] },
  // The family.
  syncWards: helped([]),
  listWards: [],
  getFamily: familyOf(newId()),
  getFamilyEverywhere: [],
  getFamilyNames: { helpers: {} },
  readLockedHelpers: [],
  listHelperInvitations: [],
  getOwnAppointment: null,
  listRepresentatives: [],
  listOpenKeyReviews: [],
  watchNotices: undefined,
  describeNotices: (_, notices) => ({ notices }),
  ...withNotices(),
  // The chart, its sharing and its trail.
  openChart: openedChart([]),
  ordinaryAmong: (_, { resources }) => resources,
  sensitiveResources: [],
  listOpenings: [],
  saveOpening: undefined,
  markPatients: [],
  listSharing: sharingOf(),
  findNewLeftOut: { documents: [], unchecked: [] },
  listOwnMerges: [],
  listAccessRequests: [],
  listHealthLinks: [],
  listOwnReports: [],
  listAudit: NO_ENTRIES,
  listWholeVisits: NO_ENTRIES,
  watchAudit: { close() {} },
  describeAudit: (_, entries) => ({ entries, gaps: [] }),
  listMergeHistory: [],
  listPaperSteps: [],
  ...withHistory(),
  ...withLocks(),
  // The desk.
  ...finding(),
  noteTrailOpening: undefined,
  listApprovalRequests: [],
  listRefusedNames: [],
  listAppointmentsToReview: { items: [] },
  listActingAccounts: [],
  listLostPhoneReports: [],
  listNewcomers: [],
  listInvitations: [],
  listErasureReviews: [],
  listNumberSystems: [],
  listPaperProposals: { waiting: [] },
  listPaperChoices: { inForce: [], waiting: [], opensCurrent: false },
  findPaperPeople: PEOPLE,
  introducePaperPatient: undefined,
  getAccountAccess: { isLocked: false, contacts: 0, onlyContacts: false, barredUntilMs: 0 },
  createInvitation: (_, { portal }, invitee) => ({
    kind: invitee.kind,
    name: invitee.name,
    link: `${portal}/#${linkTo('join')}`,
    expiresMs: SOON_MS,
  }),
}
