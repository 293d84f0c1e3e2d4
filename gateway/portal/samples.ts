/**
 * Hands out the wallets of the sample people, the commands of the tour and the outlines of blocks.
 * Only a development network starts with this.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { FastifyInstance } from 'fastify'
import type { SampleNode, SamplePerson } from '../../client/gateway/settings.ts'
import { exportWallet } from '../../client/wallet-file.ts'
import { openWallet } from '../../keystore/wallet-store.ts'
import { invalidConfig } from '../config/config.ts'
import type { GatewayContext } from '../core/context.ts'
import { isLoopback } from '../core/listener.ts'
import { notFound } from '../core/refusal.ts'
import { outlineBlock } from './staff/block-outline.ts'

export function serveSamples(app: FastifyInstance, context: GatewayContext): void {
  const { config, institution, isDevelopment } = context
  const { samples, host } = config.portal!
  if (samples === undefined) return
  if (!isDevelopment || !isLoopback(host))
    throw invalidConfig('portal.samples', 'is only for a development network on loopback')
  const read = (...path: string[]): string =>
    readFileSync(join(config.file(samples), ...path), 'utf8')
  const people = JSON.parse(read('people.json')) as readonly SamplePerson[]
  app.get('/samples', async () => people)
  // The tour must not stop the node that this gateway depends on.
  app.get('/sample-nodes', async () => {
    const nodes = JSON.parse(read('nodes.json')) as readonly SampleNode[]
    return nodes.filter(({ member }) => member !== institution.member)
  })
  // Anybody may sign in as the sample administrator, so a visitor gets her outline too.
  app.get<{ Params: { height: string } }>('/sample-blocks/:height', async ({ params }) => {
    if (!/^[1-9]\d{0,14}$/.test(params.height)) throw notFound()
    return outlineBlock(context, Number(params.height))
  })
  app.get<{ Params: { name: string } }>('/samples/:name', async ({ params: { name } }) => {
    if (!people.some((each) => each.name === name)) throw notFound()
    const path = join(config.file(samples), name, 'wallet.json')
    return exportWallet(await openWallet(path, read(name, 'passphrase').trim()))
  })
}
