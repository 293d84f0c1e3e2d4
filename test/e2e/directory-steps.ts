// Staff directories are published, changed and found on the running network of the audit test.
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { findStaff, getDirectories, publishDirectory } from '../../client/actions/index.ts'
import { loadConfig } from '../../node/config/config.ts'
import { toHex } from '../../primitives/bytes.ts'
import { partOf, signPart } from '../../primitives/staff-directory/staff-directory-parts.ts'
import { signDirectory } from '../../primitives/staff-directory/staff-directory.ts'
import { eventually } from '../helpers/dev.ts'

const namesAt = async (client, member) =>
  (await getDirectories(client, { members: [member] }))[0].staff.map(({ name }) => name).sort()

export async function directorySteps(t, scene) {
  const { cluster, chain, enrol, hospital, clinic, commands } = scene
  const { stele, config, atNode, through, patient, rao } = scene

  await t.test('enrolling with a name publishes it, and any account finds it', async (t) => {
    t.match(await stele('staff', 'list', ...config(2)), /Dr Rao +Head of cardiology +current/)
    t.match(await findStaff(patient.client, 'RAO'), [
      { account: rao.id, name: 'Dr Rao', member: 2, institution: 'Lakeside Clinic' },
    ])
    t.same(await findStaff(patient.client, 'Ra'), [])
    t.same(
      (await getDirectories(patient.client)).map(({ state }) => state),
      ['verified', 'verified', 'none', 'none'],
    )
    const card = ['--kind', 'clinician', '--card', 'rao.card', '--name', 'Dr \x1b[2J']
    t.match(await commands.run('identity', 'enrol', ...config(2), ...card), {
      code: 2,
      stderr: /--name takes one line/,
    })
  })

  await t.test("patients and other members' staff cannot be listed", async (t) => {
    for (const account of [patient.id, rao.id]) {
      await t.rejects(publishDirectory(hospital, { add: [{ account, name: 'Ana Lima' }] }), {
        code: 'DIRECTORY_NOT_STAFF',
      })
    }
    await t.rejects(publishDirectory(rao.client, { name: 'Mine' }), { code: 'RPC_FORBIDDEN' })
    await t.rejects(publishDirectory(atNode(clinic, 0), { name: 'Away' }), {
      code: 'RPC_FORBIDDEN',
    })

    // A node that skips the check serves such a directory, and the reader drops the entries.
    const own = await enrol(1, 'service')
    const staff = [patient.id, rao.id, own.id].map((account, i) => ({
      account,
      name: `Person ${i}`,
      title: null,
      left: false,
    }))
    const content = { member: 1, sequence: 9, name: 'City Hospital', staff }
    const directory = toHex(signDirectory(chain.id, content, hospital.account.signer))
    const careless = through(patient.client, 'directory_get', () => ({ directory }))
    t.same(await namesAt(careless, 1), ['Person 2'])
  })

  await t.test('changes at the same time all stay, also on nodes that lost them', async (t) => {
    const people = await Promise.all([1, 2, 3, 4].map(() => enrol(2, 'researcher')))
    // If the fourth node leads, a node that lacks the enrolments would not get them until an election.
    await cluster.catchUp()
    await cluster.stopNode(3)
    await Promise.all(
      people.map(({ id }, i) =>
        publishDirectory(clinic, { add: [{ account: id, name: `Kim ${i}` }] }),
      ),
    )
    const all = ['Dr Rao', 'Kim 0', 'Kim 1', 'Kim 2', 'Kim 3']
    t.same(await namesAt(patient.client, 2), all)

    const { dataDir } = loadConfig(join(cluster.nodes[3].folder, 'config.yaml'))
    rmSync(join(dataDir, 'directories'), { recursive: true })
    await cluster.restart(3)
    const caughtUp = await eventually(
      () => namesAt(atNode(patient.client, 3), 2),
      (names) => names.length === all.length,
    )
    t.same(caughtUp, all)

    await stele('staff', 'remove', ...config(2), '--account', toHex(people[0].id))
    await stele('staff', 'remove', ...config(2), '--account', toHex(people[1].id), '--forget')
    const found = async (options) =>
      (await findStaff(patient.client, 'kim', options)).map(({ name }) => name).sort()
    t.same(await found(), ['Kim 2', 'Kim 3'])
    t.same(await found({ includeLeft: true }), ['Kim 0', 'Kim 2', 'Kim 3'])
  })

  await t.test(
    'a part of a directory reaches every node, and the commands change it',
    async (t) => {
      const { id: account } = await enrol(1, 'researcher')
      const staff = [{ account, name: 'Pat Lindqvist', title: null, left: false }]
      const content = { member: 1, part: partOf(account), sequence: 1, staff, former: [] }
      const part = toHex(signPart(chain.id, content, hospital.account.signer))
      for (const client of [atNode(hospital, 1), atNode(clinic, 1), atNode(patient.client, 0)])
        await t.rejects(client.callSigned('directory_publishPart', { part }), {
          code: 'RPC_FORBIDDEN',
        })
      await atNode(hospital, 0).callSigned('directory_publishPart', { part })
      for (const i of [0, 1, 2, 3]) {
        await eventually(
          () => findStaff(atNode(patient.client, i), 'lindqvist'),
          (found) => found.length === 1,
        )
      }
      await stele('staff', 'remove', ...config(1), '--account', toHex(account))
      t.match(await stele('staff', 'list', ...config(1)), /Pat Lindqvist +left/)
    },
  )
}
