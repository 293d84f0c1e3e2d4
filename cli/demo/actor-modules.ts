/** The modules that the demo runs in processes of their own. */
import { extname } from 'node:path'

export const ACTOR_MODULES = {
  'actor-desk': new URL(`./actor-desk${extname(import.meta.filename)}`, import.meta.url),
  'actor-person': new URL(`./actor-person${extname(import.meta.filename)}`, import.meta.url),
} as const

export type ActorName = keyof typeof ACTOR_MODULES
