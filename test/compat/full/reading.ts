/**
 * A reading uses one part of a fixture, as its users would. The generator saves what the released
 * code reads as `expected.json`, and the test compares what today's code reads with it.
 *
 * The readings run in order, and some write. None may return a port, a path, or an id or a time
 * that is new in this run, or the wording of a message. `shows` holds made-up content, so that no
 * reading can be empty.
 */
import type { Fixture } from './open.ts'

export interface Reading {
  readonly shows: readonly string[]
  read(fixture: Fixture): Promise<unknown>
}
export type Readings = Readonly<Record<string, Reading>>

export const reading = (shows: string[], read: Reading['read']): Reading => ({ shows, read })
export const pick = (from: object, ...names: string[]) =>
  Object.fromEntries(names.map((name) => [name, from[name]]))
export const omit = (from: object, ...names: string[]) =>
  Object.fromEntries(Object.entries(from).filter(([name]) => !names.includes(name)))
/** Leaves out what the gateways' background work has added since the start. */
export const stored = (f: Fixture, items) =>
  items.filter(({ timeMs }) => timeMs <= f.notes.stoppedMs)
export const call = async (f: Fixture, who: string, method: string, params?: object) =>
  (await f.person(who)).call(method, params)
export const resourcesOf = ({ entry = [] }) => entry.map(({ resource }) => resource)
export const codeOf = (work: Promise<unknown>) =>
  work.then(
    () => 'succeeded',
    (error) => error.code,
  )

/** The result as plain JSON, with bytes in hex. */
export async function take(fixture: Fixture, { read }: Reading): Promise<unknown> {
  const plain = (_key: string, value: unknown) => {
    if (value instanceof Uint8Array) return fixture.sdk.toHex(value)
    return typeof value === 'bigint' ? String(value) : value
  }
  return JSON.parse(JSON.stringify(await read(fixture), plain))
}
