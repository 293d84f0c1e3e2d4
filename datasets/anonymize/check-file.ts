import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { checkRelease, droppedRows } from '../../contracts/anonymization/kernel/index.ts'
import type { Finding, Release, ReleaseCheck, Table } from '../../contracts/anonymization/kernel/index.ts'
import { readManifest, rereadRelease } from './manifest.ts'
import type { FileFinding, Manifest } from './manifest.ts'
import { peopleFindings, peopleOfClasses } from './people/class-people.ts'
import type { Plan } from './plan.ts'
import { withoutProtections } from './protections.ts'
import { bandsIgnored, releaseWarnings } from './warnings.ts'
import type { Warning } from './protections.ts'

export interface FileCheck {
  readonly ok: boolean
  readonly findings: readonly (FileFinding | Finding)[]
  readonly release: Release
  readonly manifest: Manifest
  readonly check: ReleaseCheck
  readonly fileHash: string
  /** The different people in each class. Undefined if each row is a person, or the release is malformed. */
  readonly people: Int32Array | undefined
  /** Empty unless `ok`. */
  readonly warnings: readonly Warning[]
}

/** Where a release's manifest lies unless told: beside it. */
export const manifestPath = (path: string): string => `${path}.manifest.json`

/**
 * Reads a written release and its manifest again and checks everything: the file's hash, every cell, the policy of the definition, counts and figures, and
 * the release hash. `original`: what it was made from; its incomplete rows are counted again, and so are the people in each class.
 * `places`: where its rows stand in the release, if the caller has just made it. Throws only for files that cannot be read.
 */
export async function checkFile(path: string, manifestFile: string, { definition }: Plan, original: Table, places?: Int32Array): Promise<FileCheck> {
  const manifest = await readManifest(manifestFile)
  const { release, findings } = await rereadRelease(path, manifest.claims)
  const dropped = droppedRows(original, definition)
  const expected = { hash: manifest.releaseHash, rowCount: original.rowCount - dropped }
  const current = checkRelease(release, definition, expected)
  // A release made by 0.1.0 stays valid. The warnings say which of today's protections it lacks.
  const earlier = current.ok ? current : checkRelease(release, withoutProtections(definition), expected)
  const check = earlier.ok ? earlier : current
  const fileHash = await sha256Of(path)
  const own: FileFinding[] = [...findings]
  if (fileHash !== manifest.fileHash) own.push({ code: 'RELEASE_HASH', rule: 'the bytes of the file are those that were written' })
  if (manifest.claims.rowCount !== release.rowCount) own.push({ code: 'RELEASE_COUNT', rule: `${manifest.claims.rowCount} rows, as the manifest says` })
  if (manifest.claims.droppedCount !== dropped) own.push({ code: 'RELEASE_COUNT', rule: `${dropped} incomplete rows dropped, as the original has them` })
  const people = check.ok && own.length === 0 ? peopleOfClasses(release, definition, original, places) : undefined
  if (people !== undefined) own.push(...peopleFindings(people, definition.policy))
  const ok = check.ok && own.length === 0
  const warnings = ok ? [...releaseWarnings(release, definition, original), ...bandsIgnored(release, definition)] : []
  return { ok, findings: [...own, ...check.findings], release, manifest, check, fileHash, people, warnings }
}

async function sha256Of(path: string): Promise<string> {
  const digest = createHash('sha256')
  for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) digest.update(chunk)
  return digest.digest('hex')
}

/** A finding in one line: where, and which rule. */
export function findingText({ code, rule, ...place }: FileFinding | Finding): string {
  const { column, classIndex, row, expected, actual } = place as Partial<Finding>
  const where = [column === undefined ? '' : `column ${column}`, classIndex === undefined ? '' : `class ${classIndex + 1}`, row === undefined ? '' : `row ${row}`].filter((text) => text !== '').join(', ')
  return `${code}${where === '' ? '' : ` at ${where}`}: ${rule}${expected === undefined ? '' : `, expected ${expected}`}${actual === undefined ? '' : `, found ${actual}`}`
}
