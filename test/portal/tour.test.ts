// Every transaction gets words on a block's page, and the tour stops a node only if that is safe.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { nodeCommands } from '../../cli/demo/sample-nodes.ts'
import { transactionKind } from '../../portal/ledger/transaction-kind.ts'
import { text } from '../../portal/text/block.ts'
import { judgeNodes } from '../../portal/tour/node-state.ts'
import { CALLS, EVENTS } from '../../primitives/calls/index.ts'
import outcomes from '../../rpc/calls/outcomes.json' with { type: 'json' }

const kindOf = (contract, ...names) =>
  transactionKind({ code: 'OK', events: names.map((name) => ({ contract, name })) })

t.test('every call has words, and every event tells its kind', async (t) => {
  const wordless = Object.entries(CALLS).flatMap(([contract, calls]) =>
    Object.keys(calls).filter((call) => {
      const { events } = outcomes.contracts[contract].calls[call]
      return !/^2 [a-z]/.test(text.kinds[kindOf(contract, ...events)](2))
    }),
  )
  t.strictSame(wordless, [])
  const untold = Object.keys(CALLS).flatMap((contract) =>
    [...Object.keys(EVENTS[contract] ?? {}), 'ofALaterRelease']
      .filter((name) => kindOf(contract, name) === 'unknown')
      .map((name) => `${contract}.${name}`),
  )
  t.strictSame(untold, [])
})

t.test('the most telling event decides, and nothing is guessed', async (t) => {
  t.equal(text.kinds[kindOf('access', 'decision', 'opened')](1), '1 request to read records')
  t.equal(kindOf('access', 'decision', 'opened', 'outageRead'), 'outageRead')
  t.equal(kindOf('charts', 'changed', 'erasureAnnounced'), 'erasure')
  t.equal(kindOf('consent', 'revoked', 'revokedFor'), 'revocation')
  t.equal(kindOf('coin'), 'unknown')
  t.equal(transactionKind({ contract: 'coin', code: 'OK', events: [] }), 'coin')
  t.equal(kindOf('constructor', 'name'), 'unknown')
  t.equal(transactionKind({ code: 'ARGS_INVALID', events: [] }), 'failed')
})

t.test('the tour offers a stop only if reading survives it', async (t) => {
  const commands = [{ member: 2 }, { member: 3 }, { member: 4 }]
  function judge(reading, writing, ...down) {
    const nodes = [1, 2, 3, 4].map((member) => ({ member, reachable: !down.includes(member) }))
    return judgeNodes({ status: { nodes }, spare: { reading, writing } }, commands)
  }
  t.strictSame(judge(1, 1), { kind: 'canStop', node: { member: 4 } })
  t.strictSame(judge(0, 1), { kind: 'tooSmall' })
  t.strictSame(judge(1, 0), { kind: 'tooSmall' })
  t.strictSame(judge(0, 0, 2), { kind: 'survives', down: [2], restarts: [{ member: 2 }] })
  t.strictSame(judge(-1, 0, 1, 4), { kind: 'halted', down: [1, 4], restarts: [{ member: 4 }] })
})

t.test('the command stops the process of a folder with any name', async (t) => {
  const data = join(t.testdir(), "Ana's $net *")
  const sleeper = spawn('sleep', ['60'])
  t.teardown(() => sleeper.kill())
  mkdirSync(data)
  writeFileSync(join(data, 'node.lock.pid'), `${sleeper.pid}\n`)
  execFileSync('sh', ['-c', nodeCommands({ id: 4, data, folder: data }).stop])
  t.strictSame(await once(sleeper, 'exit'), [null, 'SIGTERM'])
})
