// The consent runner: the corpus cases, further cases in the style of IHE PCF, and the command.
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { testDirectory } from '../helpers/directory.ts'
import {
  action,
  actor,
  consentWith,
  data,
  level,
  purpose,
  topic,
} from '../helpers/inputs/fhir-consent.ts'
import { parseCase } from './consent/cases.ts'
import { decideCase } from './consent/decide.ts'

const corpus = corpusPath('consent/cases.ndjson')
const TPO = ['TREAT', 'HPAYMT', 'HOPERAT'].map(purpose)
const permit = (more) => ({ type: 'permit', purpose: TPO, ...more })
const except = (more) => permit({ provision: [{ type: 'deny', ...more }] })
const normalAnd = (more) =>
  permit({ securityLabel: [level('N')], provision: [{ type: 'permit', ...more }] })

const caseOf = (provision, { implicit = 'deny', requester, resource, ...changes } = {}) => ({
  id: 'case',
  consent:
    provision && consentWith(provision, { organization: [{ reference: 'Organization/home' }] }),
  now: '2024-07-01T12:00:00Z',
  implicitPolicy: `https://profiles.ihe.net/ITI/PCF/Policy-${implicit}`,
  requester: {
    reference: 'Practitioner/a',
    organization: 'Organization/home',
    functionalRole: 'clinician',
    ...requester,
  },
  purpose: 'TREAT',
  action: 'read',
  resource: { reference: 'Observation/o', patient: 'Patient/p', date: '2022-06-20', ...resource },
  ...changes,
})

t.test('every case of the corpus agrees', { skip: !corpus && CORPUS_ABSENT }, async (t) => {
  const cases = readFileSync(corpus, 'utf8').trim().split('\n').map(parseCase)
  t.ok(cases.length >= 110)
  for (const each of cases) t.equal(decideCase(each).decision, each.expected, each.id)
})

t.test('exceptions, emergencies, organisations and implicit policies', async (t) => {
  const restricted = (...sensitivity) => ({ confidentiality: 'R', sensitivity })
  const onCall = { groups: ['Group/on-call'], breakGlassAuthorized: true }
  const emergency = { purpose: 'BTG', requester: onCall }
  const not2022 = except({ dataPeriod: { start: '2022-01-01', end: '2022-12-31' } })
  const notVisit = except({ data: [data('related', 'Encounter/e')] })
  const notLab = except({ actor: [actor('Organization/lab')] })
  const focused = normalAnd({
    actor: [actor('Practitioner/a')],
    securityLabel: [topic('PSY'), topic('SDV')],
  })
  const breakGlass = normalAnd({
    actor: [actor('Group/on-call')],
    purpose: [purpose('BTG')],
    securityLabel: [level('R')],
  })
  const dated = permit({ period: { start: '2024-07-01', end: '2024-07-31' } })
  const cases = [
    [{ type: 'deny', purpose: TPO }, { implicit: 'all-normal' }, 'deny'],
    [
      { type: 'deny', purpose: TPO },
      { implicit: 'all-normal', resource: { patient: 'Patient/q' } },
      'permit',
    ],
    [not2022, { resource: { date: '2021-12-31T23:59:59.999Z' } }, 'permit'],
    [not2022, { resource: { date: '2021-12-31T19:00:00-05:00' } }, 'deny'],
    [not2022, { resource: { date: undefined } }, 'permit'],
    [not2022, { resource: { reference: 'Procedure/x' } }, 'deny'],
    [notVisit, { resource: { encounter: 'Encounter/e' } }, 'deny'],
    [notVisit, { resource: { reference: 'Encounter/e' } }, 'deny'],
    [notVisit, { resource: { encounter: 'Encounter/f' } }, 'permit'],
    [except({ data: [data('instance', 'Observation/o')] }), { action: 'write' }, 'deny'],
    [except({ action: [action('collect')] }), { action: 'write' }, 'deny'],
    [except({ action: [action('collect')] }), {}, 'permit'],
    [notLab, { requester: { organization: 'Organization/lab' } }, 'deny'],
    [notLab, { requester: { organization: 'Organization/clinic' } }, 'permit'],
    [focused, { resource: restricted('SDV') }, 'permit'],
    [focused, { resource: restricted('HIV') }, 'deny'],
    [focused, { resource: restricted('PSY'), requester: { reference: 'Practitioner/b' } }, 'deny'],
    [breakGlass, { ...emergency, resource: restricted() }, 'permit'],
    [breakGlass, { ...emergency, resource: { confidentiality: 'V' } }, 'deny'],
    [breakGlass, { requester: onCall, resource: restricted() }, 'deny'],
    [breakGlass, { purpose: 'BTG', resource: restricted() }, 'deny'],
    [breakGlass, { purpose: 'BTG' }, 'permit'],
    [dated, { now: '2024-06-30T23:59:59.999Z' }, 'deny'],
    [dated, { now: '2024-07-01T00:00:00Z' }, 'permit'],
    [dated, { now: '2024-07-31T23:59:59.999Z' }, 'permit'],
    [dated, { now: '2024-08-01T00:00:00Z', action: 'write' }, 'deny'],
    [dated, { now: '2024-08-01T00:00:00Z', implicit: 'basic-normal' }, 'permit'],
    [undefined, { implicit: 'basic-normal', requester: { functionalRole: 'clerk' } }, 'deny'],
    [undefined, { implicit: 'all-normal', purpose: 'HRESCH' }, 'permit'],
    [undefined, { implicit: 'break-glass-only', ...emergency }, 'permit'],
    [undefined, { implicit: 'break-glass-only', purpose: 'BTG' }, 'deny'],
    [
      permit(),
      { requester: { reference: 'Patient/mother', functionalRole: 'family' }, purpose: 'FAMRQT' },
      'deny',
    ],
    [
      permit(),
      {
        requester: { reference: 'Organization/home', functionalRole: 'organization' },
        purpose: 'HRESCH',
      },
      'deny',
    ],
    [
      permit(),
      { requester: { reference: 'Organization/home', functionalRole: 'organization' } },
      'permit',
    ],
    [permit(), { implicit: 'local' }, 'unsupported'],
    [except({ data: [data('dependents', 'Encounter/e')] }), {}, 'unsupported'],
  ]
  for (const [at, [provision, changes, expected]] of cases.entries()) {
    const { decision } = decideCase(parseCase(JSON.stringify(caseOf(provision, changes))))
    t.equal(decision, expected, `${at}: ${JSON.stringify(changes)}`)
  }
})

t.test('the command prints a line for each case and fails on a difference', async (t) => {
  const file = join(testDirectory(t), 'cases.ndjson')
  const run = (...lines) => {
    writeFileSync(file, `\uFEFF${lines.map((line) => JSON.stringify(line)).join('\r\n')}\r\n`)
    const options = { encoding: 'utf8', env: { ...process.env, NODE_OPTIONS: '' } }
    return spawnSync(process.execPath, [join(import.meta.dirname, 'consent.ts'), file], options)
  }
  const agrees = caseOf(permit(), { id: 'a', expected: 'permit' })
  t.has(run(agrees, caseOf(undefined, { id: 'b' })), { status: 0, stdout: 'a permit\nb deny\n' })
  t.match(run({ ...agrees, expected: 'deny' }), { status: 1, stderr: /a: expected deny/ })
  t.match(run({ ...agrees, now: 'noon' }, agrees), {
    status: 2,
    stdout: 'a permit\n',
    stderr: /line 1: now must be/,
  })
})
