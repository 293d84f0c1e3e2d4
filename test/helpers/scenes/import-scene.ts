// A network with one custodian, a physician, and patients enrolled on demand.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { startChild } from '../../../cli/devnet/children.ts'
import { MEMBER_NAMES } from '../../../cli/devnet/dev-network.ts'
import * as stele from '../../../client/index.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { openInstitution } from '../../../institution/core/institution.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { CommandLine } from '../command-lines.ts'
import { shortFolder } from '../custodian-door.ts'
import { startCustodianHere } from '../networks/custodian-here.ts'
import { startServingNodes } from '../networks/serving-nodes.ts'

const DETAILS = { who: 'Dr Rao', device: 'ward 3', reason: 'follow-up' }

/**
 * Every node executes every write, so ask for no more members than the test needs. `env` is the
 * shell's. The custodian has its own process if it `isApart`, which a crash and its whole log need.
 */
export async function startImportScene(t, { members = 1, env, isApart = true } = {}) {
  const directory = shortFolder(t)
  const network = await startServingNodes(join(directory, 'network'), members, {
    names: MEMBER_NAMES,
  })
  t.teardown(() => network.stop())
  const { folder } = network.nodes[0]
  const config = join(folder, 'custodian.yaml')
  const startCustodian = () =>
    startChild('custodian', ['custodian', '--config', config, '--json'], folder)
  let custodian = await (isApart ? startCustodian() : startCustodianHere(folder))
  t.teardown(() => custodian.stop())
  const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
  const hospital = await openInstitution(loadCustodianConfig(config), passphrase)
  t.teardown(() => hospital.close())
  const shell = new CommandLine(directory, env)
  t.teardown(() => shell.stop())
  const { chain, transport } = hospital.client

  async function enrol(kind) {
    const wallet = stele.createWallet({ chain: chain.id })
    const { tagKey } = wallet.addRelation(hospital.member)
    const { account } = await stele.enrolAccount(hospital.client, { kind, keys: wallet.keys(0) })
    wallet.setAccount(0, account)
    if (kind === 'patient') await hospital.door.keepRelation(account, tagKey)
    const client = stele.createClient({ chain, transport, account: wallet.account(0) })
    return { account, id: toHex(account), client, tags: wallet.tags(0) }
  }

  const doctor = await enrol('clinician')
  for (const [attribute, value] of Object.entries({ role: 'physician', licence: 'active' })) {
    const untilMs = Date.now() + 86_400_000
    const certified = { account: doctor.account, attribute, value, untilMs }
    await stele.certifyAttribute(hospital.client, certified)
  }

  /** The current version of each of a patient's records. */
  async function records(patient) {
    const asked = { subject: patient.id, consistency: 'linearizable' }
    return (await hospital.client.callSigned('record_list', asked)).items
  }

  /** The resource, or undefined if the physician is denied. Version 0 is the current one. */
  async function read(patient, record, version = 0) {
    const request = { subject: patient.account, record: fromHex(record), version, sections: [1] }
    try {
      const asked = { ...request, action: 'read', purpose: 'TREAT', details: DETAILS }
      const { sections } = await stele.readRecord(doctor.client, asked)
      return JSON.parse(new TextDecoder().decode(sections[0].plaintext))
    } catch (error) {
      if (error.code !== 'CLIENT_ACCESS_DENIED') throw error
      return undefined
    }
  }

  return {
    directory,
    config,
    network,
    hospital,
    doctor,
    /** Sends SIGKILL at once, and resolves when a new custodian is running. */
    async crashCustodian() {
      custodian.process.kill('SIGKILL')
      await custodian.exited
      custodian = await startCustodian()
    },
    /** Kills or stops the custodian, runs `meanwhile`, and starts the next one in this process. */
    async withoutCustodian(meanwhile) {
      custodian.process?.kill('SIGKILL')
      await custodian.stop()
      await meanwhile()
      custodian = await startCustodianHere(folder)
    },
    records,
    read,
    custodianLog: () => readFileSync(join(folder, 'custodian.log'), 'utf8'),
    shell,
    /** Runs a command of the institution. */
    run: (...args) => shell.run(...args, '--config', config),
    /** Enrols a patient who gives the physician an ordinary consent. */
    async newPatient() {
      const patient = await enrol('patient')
      const terms = { grantee: { account: doctor.account }, purposes: ['TREAT'], days: 30 }
      await stele.grantConsent(patient.client, terms, patient.tags)
      return patient
    },
    /** The ids of the patient's resources that the physician can read, sorted. */
    async opened(patient) {
      const ids = []
      for (const { record } of await records(patient)) {
        const resource = await read(patient, record)
        if (resource !== undefined) ids.push(resource.id ?? resource.resourceType)
      }
      return ids.sort()
    },
  }
}
