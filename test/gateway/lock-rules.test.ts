// The rules by which an acting account follows its possible owners' locks and recoveries.
import * as fc from 'fast-check'
import t from 'tap'
import { followOwners, keptMark } from '../../gateway/portal/recovery/lock-rules.ts'

const SEED = Number(process.env.STELE_TEST_SEED ?? 1)

class Crash extends Error {}

const newAccount = (account) => ({
  account,
  lock: undefined,
  resumptions: 0,
  keysHeight: 0,
  shutOut: undefined,
  signKeys: ['first'],
  requests: [],
})

/** One acting account and two patients of its holder's name. Each step takes one tick. */
function scene() {
  let now = 0
  let effectsLeft = Infinity
  const owners = [newAccount('ana'), newAccount('twin')]
  const acting = { ...newAccount('acting'), sinceMs: 0 }
  const names = new Set()
  const announced = []
  const effect = () => {
    if (effectsLeft-- <= 0) throw new Crash()
  }
  const lock = (account) => (account.lock ??= { height: ++now, timeMs: now })
  function unlock(account) {
    if (account.lock !== undefined) account.resumptions++
    account.lock = undefined
  }
  function ask(owner) {
    const id = `request ${++now}`
    owner.requests.unshift({ id, signKey: id, createdMs: now, state: 'open' })
  }
  function recover(owner) {
    const [request] = owner.requests
    const isAsked = request?.state === 'open'
    if (isAsked) request.state = 'completed'
    owner.keysHeight = ++now
    owner.signKeys = [isAsked ? request.signKey : `command ${now}`]
    owner.shutOut = { timeMs: now, hasNewKeys: true }
  }
  const rotate = (owner) => Object.assign(owner, { keysHeight: ++now, shutOut: undefined })
  const effects = {
    marks: {
      has: async (name) => names.has(name),
      async add(name) {
        effect()
        names.add(name)
      },
    },
    async announce({ id }) {
      effect()
      announced.push(id)
    },
    async setSuspended(isSuspended) {
      effect()
      if (isSuspended) lock(acting)
      else unlock(acting)
    },
  }
  /** Returns whether the account is then locked. The gateway crashes after `crashAfter` effects. */
  async function settle({ crashAfter = Infinity, known = owners } = {}) {
    effectsLeft = crashAfter
    await followOwners({ ...acting }, known, effects).catch((error) => {
      if (!(error instanceof Crash)) throw error
    })
    return acting.lock !== undefined
  }
  const enrolNow = () => (acting.sinceMs = ++now)
  const steps = { lock, unlock, ask, recover, rotate, settle, enrolNow }
  return { owners, acting, names, announced, ...steps }
}

t.test('an unlock resumes what its lock suspended, once no other lock holds it', async (t) => {
  const { owners, announced, lock, unlock, settle } = scene()
  for (const owner of owners) {
    lock(owner)
    t.equal(await settle(), true)
  }
  unlock(owners[0])
  t.equal(await settle(), true)
  unlock(owners[1])
  t.equal(await settle(), false)
  t.equal(announced.length, 2, 'each lock is announced once')
})

t.test('an unlock leaves alone what an operator or an officer locked', async (t) => {
  for (const by of ['operator before', 'officer during']) {
    const { owners, acting, names, lock, unlock, settle } = scene()
    if (by === 'operator before') lock(acting)
    lock(owners[0])
    await settle()
    if (by === 'officer during') names.add(keptMark(acting))
    unlock(owners[0])
    t.equal(await settle(), true, by)
  }
})

t.test('a name that stops matching opens nothing', async (t) => {
  const { owners, lock, settle } = scene()
  lock(owners[0])
  await settle()
  t.equal(await settle({ known: [owners[1]] }), true)
})

t.test('a recovery that a later change of keys hides still keeps the lock', async (t) => {
  const { owners, lock, unlock, recover, rotate, settle } = scene()
  lock(owners[0])
  await settle()
  for (const step of [recover, unlock, rotate]) step(owners[0])
  t.equal(await settle(), true)
})

t.test('an account of the new phone stays open, also once the request is lost', async (t) => {
  const { owners, lock, unlock, ask, recover, enrolNow, settle } = scene()
  const [ana] = owners
  for (const step of [lock, ask, enrolNow, recover, unlock]) {
    step(ana)
    if (step !== lock && step !== ask) t.equal(await settle(), false)
  }
  ana.requests = []
  t.equal(await settle(), false)
  recover(ana)
  t.equal(await settle(), true, 'her next recovery reaches it')
})

t.test('no order of steps and crashes leaves a lost phone open', async (t) => {
  const kinds = ['lock', 'unlock', 'ask', 'recover', 'settle', 'settle', 'crash']
  const step = fc.tuple(fc.constantFrom(...kinds), fc.nat(1), fc.nat(3))
  const faults = []
  for (const steps of await fc.sample(fc.array(step, { minLength: 14 }), {
    seed: SEED,
    numRuns: 500,
  })) {
    const world = scene()
    let wasRecovered = false
    let hasCrashed = false
    for (const [kind, who, crashAfter] of steps) {
      wasRecovered ||= kind === 'recover'
      hasCrashed ||= kind === 'crash'
      if (kind === 'crash') await world.settle({ crashAfter })
      else if (kind !== 'settle') world[kind](world.owners[who])
      else {
        const mustBeLocked = wasRecovered || world.owners.some(({ lock }) => lock !== undefined)
        const isLocked = await world.settle()
        // A crash may leave it locked for an officer to unlock, but never open.
        if (isLocked !== mustBeLocked && !(isLocked && hasCrashed)) faults.push(steps)
      }
    }
  }
  t.same(faults.slice(0, 1), [], `seed ${SEED}`)
})
