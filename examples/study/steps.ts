/** The steps of the study demo. People run commands; no file is carried and no id is pasted. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'csv-parse/sync'
import type { SampleNetwork } from '../../cli/demo/sample-network.ts'
import {
  addVolunteers,
  openSampleInstitution,
  volunteerClient,
  volunteersOf,
  type Volunteer,
} from '../../add-ons/studies/cli/volunteers.ts'
import { listConsents, revokeConsent } from '../../client/actions/consent.ts'
import type { Client } from '../../client/create-client.ts'
import { listOfferedStudies, listPatientStudies, type StudyStatus } from '../../main/sdk/portal.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { poll } from '../../primitives/async/retry.ts'
import { commandsOn, type NetworkScene } from '../shared/sample-scene.ts'
import type { Say, Step } from '../shared/run-demo.ts'

export const VOLUNTEERS = 9
const STUDY = join(import.meta.dirname, 'blood-sugar.yaml')
const STEWARDS = ['weber', 'moreau', 'novak']
const RESEARCHER = ['--as', 'lindqvist']
const K = 5
/** The researcher's gateway sends a study to the sites in the background. */
const SOON = { attempts: 60, pauseMs: 500 }

export type Scene = NetworkScene

export async function setScene(network: SampleNetwork, say: Say): Promise<Scene> {
  await addVolunteers(network.directory, VOLUNTEERS)
  return { network, stele: await commandsOn(network, import.meta.dirname, say) }
}

const diabetic = volunteersOf(VOLUNTEERS).filter(({ hasDiabetes }) => hasDiabetes)
const leaver = diabetic[0]!

const study = async ({ stele }: Scene, ...args: string[]): Promise<StudyStatus> =>
  (await stele.json('study', ...args, ...RESEARCHER)) as unknown as StudyStatus

async function asVolunteer<T>(
  { network }: Scene,
  who: Volunteer,
  act: (client: Client) => Promise<T>,
): Promise<T> {
  const institution = await openSampleInstitution(network.directory, who.member)
  return volunteerClient(institution, who)
    .then(act)
    .finally(() => institution.close())
}

async function awaitOffer({ network }: Scene, member: number): Promise<void> {
  const institution = await openSampleInstitution(network.directory, member)
  const at = { member, portal: network.gateways[member - 1]!.portal }
  const offers = await poll(() => listOfferedStudies(institution.client, at), {
    ...SOON,
    until: ({ length }) => length > 0,
  }).finally(() => institution.close())
  assert.ok(offers.length > 0, `the study has not reached member ${member}`)
}

type Row = Record<'age' | 'sex' | 'hba1c', string>

function covers({ age, sex }: Row, { birthDate, sex: own }: Volunteer): boolean {
  const years = new Date().getUTCFullYear() - Number(birthDate.slice(0, 4))
  const [low = 0, high = Infinity] = age.match(/\d+/g)?.map(Number) ?? []
  return years >= low && years <= high && (sex === '*' || sex === own)
}

const meanOf = (values: readonly number[]): string =>
  (values.reduce((sum, value) => sum + Math.round(value * 10), 0) / values.length / 10).toFixed(4)

/** Fetches the newest table, and compares each class with the source records of `expected`. */
async function checkTable(scene: Scene, expected: readonly Volunteer[], say: Say): Promise<void> {
  const { files } = await scene.stele.json('study', 'fetch', 'blood-sugar', ...RESEARCHER)
  const rows = parse<Row>(readFileSync(scene.stele.at((files as string[])[0]!)), { columns: true })
  assert.equal(rows.length, expected.length)
  say(`wrote ${(files as string[]).join(', ')}`)
  const classes = Map.groupBy(rows, ({ age, sex }) => `${age} ${sex}`)
  assert.ok(classes.size > 1, 'the table keeps some detail')
  for (const [name, members] of classes) {
    const source = expected.filter((each) => covers(members[0]!, each))
    const mean = meanOf(members.map(({ hba1c }) => Number(hba1c)))
    assert.ok(members.length >= K)
    assert.equal(members.length, source.length)
    assert.equal(mean, meanOf(source.map(({ hba1c }) => hba1c)))
    say(`${name}: ${members.length} rows, mean HbA1c ${mean} as in the source`)
  }
}

export const STEPS: readonly Step<Scene>[] = [
  [
    'a researcher requests a study',
    async (scene, say) => {
      const { state, tables, waitingFor } = await study(scene, 'request', STUDY)
      assert.deepEqual([state, tables], ['running', []])
      for (const member of [1, 2, 3]) await awaitOffer(scene, member)
      const waiting = waitingFor[0]
        ? waitingFor
        : (await study(scene, 'status', 'blood-sugar')).waitingFor
      assert.deepEqual(
        waiting.map(({ member }) => member),
        [1, 2, 3],
      )
      say(`waiting for ${waiting.map(({ name }) => name).join(', ')}`)
    },
  ],
  [
    'a steward reads the risk report, and three stewards approve',
    async ({ stele }, say) => {
      const report = await stele.run('study', 'review', 'blood-sugar', '--as', STEWARDS[0]!)
      assert.match(report, /9 consent, 8 of them are in the cohort/)
      for (const line of report.trimEnd().split('\n')) say(line)
      for (const steward of STEWARDS)
        await stele.run('study', 'approve', 'blood-sugar', '--as', steward)
    },
  ],
  [
    'the hospitals compute the table, and the researcher downloads it',
    async (scene, say) => {
      const { state, message } = await study(scene, 'status', 'blood-sugar', '--wait')
      assert.equal(state, 'done', message)
      await checkTable(scene, diabetic, say)
    },
  ],
  [
    'a patient withdraws her consent, and is missing from the next table',
    async (scene, say) => {
      await asVolunteer(scene, leaver, async (client) => {
        const [granted] = await listConsents(client)
        await revokeConsent(client, fromHex(granted!.id))
      })
      const { state, message } = await study(scene, 'request', STUDY, '--again', '--wait')
      assert.equal(state, 'done', message)
      await checkTable(scene, diabetic.slice(1), say)
    },
  ],
  [
    'patients see how often their data was used',
    async (scene, say) => {
      const at = { member: 1, portal: scene.network.gateways[0]!.portal }
      const outsider = volunteersOf(VOLUNTEERS).find(({ hasDiabetes }) => !hasDiabetes)!
      for (const [who, times] of [
        [leaver, 1],
        [diabetic[1]!, 2],
        [outsider, 0],
      ] as const) {
        const [seen] = await asVolunteer(scene, who, (client) => listPatientStudies(client, at))
        assert.equal(seen!.usedMs.length, times)
        say(`${who.id}: "${seen!.study.title}" by ${seen!.researcher}, tables: ${times}`)
      }
    },
  ],
]
