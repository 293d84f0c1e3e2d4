/** Enrols a new physician, whose SDK runs in a process of its own and so starts without any cache. */
import { fork } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { join } from 'node:path'
import * as stele from '../../client/index.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { Cleanup } from '../cleanup.ts'
import { profileFlags, type OpeningNetwork } from './network.ts'

/** What the process needs to act as the physician. Bytes are in hex. */
export interface Identity {
  readonly checkout: string
  readonly rpc: string
  readonly chainId: string
  readonly account: string
  readonly seeds: readonly [sign: string, seal: string]
}

export interface SdkRequest {
  readonly job: 'screen' | 'emergency' | 'whole'
  readonly patient: string
  readonly nowMs: number
}

export interface Answer {
  readonly ms: number
  readonly lines: readonly string[]
}

export interface Physician {
  readonly pid: number
  ask(request: SdkRequest): Promise<Answer>
}

export async function startPhysician(
  net: OpeningNetwork,
  member: number,
  cleanup: Cleanup,
): Promise<Physician> {
  const { client } = net.institution(member)
  const seeds = [randomBytes(32), randomBytes(32)] as const
  const keys = stele.keysFromSeeds(...seeds)
  const { account } = await stele.enrolAccount(client, { kind: 'clinician', keys })
  const untilMs = Date.now() + DAY_MS
  await Promise.all([
    stele.certifyAttribute(client, { account, attribute: 'role', value: 'physician', untilMs }),
    stele.certifyAttribute(client, { account, attribute: 'licence', value: 'active', untilMs }),
  ])
  const { rpc, name } = net.network.nodes[member - 1]!
  const identity: Identity = {
    checkout: net.checkout,
    rpc,
    chainId: stele.toHex(client.chain.id),
    account: stele.toHex(account),
    seeds: [stele.toHex(seeds[0]), stele.toHex(seeds[1])],
  }
  const child = fork(join(import.meta.dirname, 'physician-main.ts'), [JSON.stringify(identity)], {
    execArgv: [...process.execArgv, ...profileFlags(net, `${name}-physician`)],
  })
  const exited = once(child, 'exit')
  cleanup.add(async () => {
    if (child.connected) child.disconnect()
    await exited
  })
  async function nextMessage(): Promise<unknown> {
    const message = await Promise.race([once(child, 'message'), exited.then(() => undefined)])
    if (message === undefined) throw new Error("the physician's process failed")
    return message[0]
  }
  await nextMessage()
  return {
    pid: child.pid!,
    ask(request) {
      child.send(request)
      return nextMessage() as Promise<Answer>
    },
  }
}
