/** The labeller of everything that the gateway stores, with the institution's own lists. */
import { readFileSync } from 'node:fs'
import { labelListOf } from '../../institution/ingest/label-list.ts'
import { createLabeller, type Labeller } from '../../interop/labels/labeller.ts'
import type { GatewayContext } from './context.ts'

class Labels {
  readonly labeller: Labeller

  constructor({ config }: GatewayContext) {
    const lists = config.labelLists.map((path) =>
      labelListOf(path, readFileSync(config.file(path))),
    )
    this.labeller = createLabeller({ lists })
  }
}

export const labellerOf = (context: GatewayContext): Labeller => context.service(Labels).labeller
