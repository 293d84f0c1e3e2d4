/** A study at three hospitals, from the last approval to its result: two tables and a model. */
import { equal } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import type { SampleNetwork } from '../../cli/demo/sample-network.ts'
import {
  addVolunteers,
  openSampleInstitution,
  VOLUNTEER_SITES,
  volunteersOf,
} from '../../add-ons/studies/cli/volunteers.ts'
import { createClient, type Client } from '../../client/create-client.ts'
import * as api from '../../main/sdk/portal.ts'
import { parseStudy } from '../../add-ons/studies/datasets/study-file.ts'
import { openWallet } from '../../keystore/wallet-store.ts'
import { poll } from '../../primitives/async/retry.ts'
import type { Cleanup } from '../cleanup.ts'
import { startSampleNetwork } from './gateway-network.ts'
import { timeMs } from '../measure.ts'
import type { Sizes } from '../options.ts'
import type { Row } from '../report.ts'

const EXAMPLE = new URL('../../examples/study/blood-sugar.yaml', import.meta.url)
const STEWARDS = ['weber', 'moreau', 'novak']
const RESEARCHERS_MEMBER = 4
/** Fewer would not reach the example's site floor. */
const PER_SITE_MIN = 9
const POLLING = { attempts: 18_000, pauseMs: 200 }
const SECONDS_MAX = 300

/** Ten parameters: the intercept, age, sex, region, and a linear spline of HbA1c in six pieces. */
function logisticModel(table: api.Study): api.Study {
  const hba1c = table.columns.find((column) => column.kind === 'measurement')!
  const knots = [4, 6.5, 7, 7.5, 8, 8.5, 15]
  const pieces = knots
    .slice(1)
    .map((max, at) => ({ ...hba1c, name: `hba1c_${at}`, min: knots[at]!, max }))
  const covid = ['http://snomed.info/sct|840539006']
  return {
    ...table,
    columns: [
      ...table.columns.filter((column) => column !== hba1c),
      { name: 'region', kind: 'region', values: ['North'] },
      ...pieces,
      { name: 'covid', kind: 'presence', event: 'diagnosis', codes: covid },
    ],
    model: { kind: 'logistic', outcome: 'covid' },
  }
}

async function clientOf(
  network: SampleNetwork,
  name: string,
  { chain, transport }: Client,
): Promise<Client> {
  const { wallet: path, passphraseFile } = network.people.find((each) => each.name === name)!
  const wallet = await openWallet(path, readFileSync(passphraseFile, 'utf8').trim())
  return createClient({ chain, transport, account: wallet.account(0) })
}

export async function measureStudy(
  { studyPatients }: Sizes,
  cleanup: Cleanup,
  say: (text: string) => void,
): Promise<Row[]> {
  const network = await startSampleNetwork(cleanup)
  const at = (member: number): api.PortalAddress => ({
    member,
    portal: network.gateways[member - 1]!.portal,
  })
  const home = at(RESEARCHERS_MEMBER)
  const institution = await openSampleInstitution(network.directory, RESEARCHERS_MEMBER)
  cleanup.add(() => institution.close())
  const personOf = (name: string): Promise<Client> => clientOf(network, name, institution.client)
  const researcher = await personOf('lindqvist')
  const stewards = await Promise.all(STEWARDS.map(personOf))
  const example = parseStudy(readFileSync(EXAMPLE, 'utf8'))

  async function measure(perSite: number, asked: api.Study = example) {
    const patients = perSite * VOLUNTEER_SITES.length
    say(`enrolling up to ${patients} patients`)
    await addVolunteers(network.directory, perSite)
    const name = `${asked.model ? 'model' : 'table'}-of-${patients}`
    const text = JSON.stringify({ ...asked, name })
    await api.requestStudy(researcher, home, { text })
    for (const member of VOLUNTEER_SITES) {
      const list = () => api.listOfferedStudies(stewards[member - 1]!, at(member))
      await poll(list, { ...POLLING, until: (all) => all.some(({ study }) => study.name === name) })
    }
    say(`a ${asked.model ? 'model' : 'study'} over ${patients} patients`)
    const status = () => api.getStudyStatus(researcher, home, name)
    const studyMs = await timeMs(async () => {
      for (const member of VOLUNTEER_SITES)
        await api.decideStudy(stewards[member - 1]!, at(member), { study: name, approve: true })
      await poll(status, { ...POLLING, until: ({ state }) => state !== 'running' })
    })
    const { tables, models, message } = await status()
    const expected = volunteersOf(perSite).filter(({ hasDiabetes }) => hasDiabetes).length
    equal(models?.[0]?.patients ?? tables[0]?.rows, expected, message)
    if (models) equal(models[0]!.terms.length, 10)
    say(`  ${(studyMs / 1000).toFixed(1)} s`)
    return { patients, seconds: studyMs / 1000 }
  }

  const perSite = Math.max(PER_SITE_MIN, Math.ceil(studyPatients / 10 / VOLUNTEER_SITES.length))
  const small = await measure(perSite)
  const large = await measure(10 * perSite)
  const model = await measure(10 * perSite, logisticModel(example))
  const figure = `study over ${large.patients} patients`
  return [
    { figure, unit: 's', values: [large.seconds], goal: { atMost: SECONDS_MAX } },
    {
      figure: `${figure}, against a tenth`,
      unit: 's',
      values: [large.seconds],
      reference: { name: `${small.patients} patients`, values: [small.seconds] },
      goal: { ratioAtMost: 10 },
    },
    {
      figure: `logistic model with ten parameters over ${model.patients} patients`,
      unit: 's',
      values: [model.seconds],
      reference: { name: 'table of the same cohort', values: [large.seconds] },
      goal: { ratioAtMost: 2 },
    },
  ]
}
