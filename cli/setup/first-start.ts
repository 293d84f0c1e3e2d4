/** Waits until an institution is ready, and invites its first administrator once. */
import { readFile, rm } from 'node:fs/promises'
import { createInvitation } from '../../client/portal/invitations.ts'
import { exists } from '../../host/files.ts'
import { poll } from '../../primitives/async/retry.ts'
import { openDesk } from '../support/command-options.ts'
import { plain, say } from '../support/output.ts'
import type { Configs } from './services.ts'
import { sitePaths, writeSiteFile } from './site.ts'

const PROBE_MS = 10_000

/** The first failed check. Only a plain listener on a fixed port is asked. */
async function firstProblem(configs: Configs): Promise<string | undefined> {
  for (const service of ['node', 'custodian', 'gateway'] as const) {
    const { admin } = configs[service]
    if (!admin?.port || admin.tls !== undefined) continue
    const host = admin.host.includes(':') ? `[${admin.host}]` : admin.host
    try {
      const signal = AbortSignal.timeout(PROBE_MS)
      const response = await fetch(`http://${host}:${admin.port}/readyz?verbose`, { signal })
      const text = await response.text()
      if (!response.ok) return `${service}: ${plain(/^\[-\](.*)/m.exec(text)?.[1] ?? text)}`
    } catch {
      return `${service}: it does not answer yet`
    }
  }
  return undefined
}

export async function untilReady(configs: Configs): Promise<void> {
  let told = ''
  const until = (problem: string | undefined): boolean => {
    if (problem === undefined) return true
    const kind = problem.replaceAll(/\d+/g, '')
    if (kind !== told) say(`waiting for the ${problem}`)
    told = kind
    return false
  }
  await poll(() => firstProblem(configs), { until, pauseMs: 500 })
}

/** Undefined once it is done. After a crash, the second invitation ends the first. */
export async function inviteAdministrator(dir: string, { gateway: { portal } }: Configs) {
  const paths = sitePaths(dir)
  if (portal === undefined || !exists(paths.administrator)) return undefined
  const name = (await readFile(paths.administrator, 'utf8')).trim()
  const { client, member, close } = await openDesk({ config: paths.custodian, rpc: [] })
  try {
    const invitee = { kind: 'staff', role: 'administrator', name } as const
    const { link } = await createInvitation(client, { member, portal: portal.url }, invitee)
    await writeSiteFile(paths.invitation, `${link}\n`)
    await rm(paths.administrator)
    return { link, file: paths.invitation }
  } finally {
    await close()
  }
}
