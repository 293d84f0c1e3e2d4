import { sendAndWait } from '../../../client/actions/index.ts'
import { releaseHash } from '../../../contracts/anonymization/kernel/index.ts'
import { openingsSchema } from '../../../contracts/anonymization/openings.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { openDesk } from '../../support/command-options.ts'
import { bad, EXIT, good, print, printJson } from '../../support/output.ts'
import { judgeRemotely } from '../../../datasets/federated/check.ts'
import type { DeskOptions } from './dataset-define.ts'
import { readForm } from '../../../datasets/federated/files.ts'
import { readOverlapFiles } from '../../../datasets/federated/overlaps.ts'
import { readJoint, readRows } from './dataset-publish.ts'
import { attestRelease, challengeRelease } from '../../../datasets/federated/steps.ts'
import type { Outcome } from '../../../datasets/federated/steps.ts'
import { readWhole } from '../../../host/files.ts'

export interface VerifyOptions extends DeskOptions { readonly document: string; readonly rows?: readonly string[]; readonly openings?: string; readonly joint?: string; readonly earlier: readonly string[]; readonly part: readonly string[]; readonly attest?: boolean }

/** Findings that are shown; the first ones tell most. */
const FINDINGS_SHOWN = 20

function textOf({ outcome, author }: Outcome): string {
  if (outcome === 'accepted') return 'accepted: more than two thirds of the members verified it'
  if (outcome === 'refused') return `refused: the ledger records member ${author} as its author`
  return 'unproven: too few members verified it; nobody is blamed, the recipient\'s budget is refunded, and another release can be submitted until the request expires'
}

/** `stele dataset verify`. */
export async function verify(id: Uint8Array, options: VerifyOptions): Promise<void> {
  const desk = await openDesk(options)
  try {
    const evidence = {
      member: desk.member, rows: options.rows && await readRows(options.rows), openings: options.openings === undefined ? undefined : await readForm(options.openings, openingsSchema, 'opened rows'),
      joint: options.joint === undefined ? undefined : releaseHash(await readJoint(options.joint)),
    }
    const { verdict, rule, findings } = await judgeRemotely(desk.client, id, await readWhole(options.document), evidence, await readOverlapFiles(options))
    const decided = options.attest === true ? await attestRelease(desk.client, id, verdict) : undefined
    if (options.json === true) printJson({ verdict, rule, findings: findings.slice(0, FINDINGS_SHOWN), attested: options.attest === true, outcome: decided?.outcome ?? null, author: decided?.author ?? null })
    else {
      print(verdict === 'sound' ? `${good('sound')}: document, definition, people, consents, rows, figures and overlaps` : `${bad(verdict)}: broken rule: ${rule}`)
      if (decided !== undefined) print(textOf(decided))
    }
    if (verdict !== 'sound') process.exitCode = EXIT.verificationFailed
  } finally {
    await desk.close()
  }
}

/** `stele dataset challenge`. */
export async function challenge(id: Uint8Array, options: DeskOptions): Promise<void> {
  const desk = await openDesk(options)
  await challengeRelease(desk.client, id).finally(() => desk.close())
  if (options.json === true) printJson({ release: toHex(id), member: desk.member })
  else print(`challenge recorded; ask the author to run: stele dataset open ${toHex(id)} --member ${desk.member} --rows … --out openings.json`)
}

/** `stele dataset end`. */
export async function end(id: Uint8Array, options: DeskOptions): Promise<void> {
  const desk = await openDesk(options)
  await sendAndWait(desk.client, { contract: 'anonymization', call: 'end', args: { release: id } }).finally(() => desk.close())
  if (options.json === true) printJson({ release: toHex(id), outcome: 'unproven' })
  else print(textOf({ outcome: 'unproven', author: null }))
}
