// An auditor's rights end with the privacy officer's role.
import t from 'tap'
import { auditors } from '../../contracts/charts/tables.ts'
import { isPrivacyOfficerOf } from '../../contracts/identity/officers.ts'
import { readAccount } from '../../contracts/index.ts'
import { actingKind } from '../../node/api/acting-kind.ts'
import { ROLES } from '../../primitives/calls/attributes.ts'
import { ChartWorld, DAY_MS } from '../helpers/worlds/chart-world.ts'

function scene(genesis) {
  const world = new ChartWorld(genesis)
  world.store(['a'])
  world.grant()
  const { account } = world.enroll(1, 'auditor', 'officer')
  const row = readAccount(world.reader, account)
  const rights = () => ({
    details: world.ask().opened.recipients.some((key) => `${key}` === `${row.sealKeys[0].key}`),
    reviews: isPrivacyOfficerOf(world.reader, account, 1, world.timeMs),
    trails: actingKind(world.reader, account, row, Number(world.timeMs)) === 'auditor',
  })
  const certify = (role, member = 1) => world.certify(member, account, 'role', ROLES[role])
  const withdraw = (member = 1) =>
    world.call(world.institution(member), 'identity', 'decertify', { account, attribute: 'role' })
  return { world, account, rights, certify, withdraw }
}

const ALL = { details: true, reviews: true, trails: true }
const NONE = { details: false, reviews: false, trails: false }

for (const [name, end] of Object.entries({
  withdrawn: ({ withdraw }) => withdraw(),
  replaced: ({ certify }) => certify('clerk'),
  expired: ({ world }) => world.block([], 2n * DAY_MS),
})) {
  t.test(`a role that is ${name} ends the rights, and a new one restores them`, async (t) => {
    const s = scene()
    t.same(s.rights(), ALL, 'an auditor needs no role')
    s.certify('privacy-officer')
    t.same(s.rights(), ALL)
    end(s)
    t.same(s.rights(), NONE)
    s.certify('privacy-officer')
    t.same(s.rights(), ALL)
  })
}

t.test(
  'a withdrawal frees the place on the list, and listing her again gives nothing',
  async (t) => {
    const { world, account, rights, certify, withdraw } = scene()
    certify('privacy-officer')
    withdraw()
    t.same(world.reader.get(auditors, 1), [])
    world.call(world.hospital, 'charts', 'setAuditors', { auditors: [account] })
    t.same(rights(), NONE)
  },
)

t.test("another institution's word changes nothing", async (t) => {
  const { rights, certify, withdraw } = scene()
  certify('clerk', 2)
  withdraw(2)
  t.same(rights(), ALL)
})

t.test('protocol 2 names the same recipients as before', async (t) => {
  const { rights, certify } = scene({ v: 2 })
  certify('clerk')
  t.equal(rights().details, true)
})
