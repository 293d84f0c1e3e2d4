// Every call that records a dealing, with mixes of signed, absent and missing holders.
import t from 'tap'
import { dealings } from '../../../contracts/charts/tables.ts'
import { ChartWorld } from '../../helpers/worlds/chart-world.ts'

/** Each returns the pack, the dealing's number, and the call's arguments around a dealing. */
const CALLS = {
  registerPack(world) {
    const args = world.packArgs(['a'])
    return { pack: args.pack, number: 1, argsOf: (dealing) => ({ ...args, dealing }) }
  },
  deal(world) {
    const args = world.packArgs(['a'])
    const { pack } = args
    world.call(world.hospital, 'charts', 'registerPack', args)
    return { pack, number: 2, argsOf: (dealing) => ({ dealings: [{ pack, dealing }] }) }
  },
  activateCompaction(world) {
    for (const name of ['a', 'b']) world.store([name])
    const plan = world.planArgs()
    const { pack } = plan
    world.call(world.hospital, 'charts', 'planCompaction', plan)
    return { pack, number: 1, argsOf: (dealing) => ({ ...world.activationArgs(pack), dealing }) }
  },
}

/** A negative node is absent. Returns the holders that the ledger then names, or the refusal. */
function send(world, call, nodes) {
  const { pack, number, argsOf } = CALLS[call](world)
  const dealing = world.dealing(pack, number, nodes.map(Math.abs))
  for (const [i, node] of nodes.entries()) if (node < 0) dealing.holders[i].signature.fill(0)
  const { code } = world.call(world.hospital, 'charts', call, argsOf(dealing))
  return code === 'OK'
    ? world.reader.get(dealings, pack).current.holders.map(({ node }) => node)
    : code
}

const VALID = [
  [1, 2, 3],
  [1, 2, -3, 4],
  [-1, 2, 3, 4],
]
const INVALID = [
  [1, 2, -3],
  [1, 2, -3, -4],
  [-1, -2, -3, -4],
  [1, 2, 3, -3],
  [1, 2, 4, -3],
  [1, 2, 3, -5],
]

for (const call of Object.keys(CALLS)) {
  t.test(`${call} records an absent voter, and never counts it as a receipt`, async (t) => {
    const world = new ChartWorld()
    for (const nodes of VALID) t.same(send(world, call, nodes), nodes.map(Math.abs))
    for (const nodes of INVALID) t.equal(send(world, call, nodes), 'DEALING_INVALID', String(nodes))
    t.equal(send(new ChartWorld({ v: 3 }), call, [1, 2, -3, 4]), 'DEALING_INVALID', 'protocol 3')
  })
}
