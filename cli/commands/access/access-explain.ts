/** `stele access explain`: which consent and which policy decided a request. */
import type { Command } from 'commander'
import { explainAccess } from '../../../client/actions/audit/explain-access.ts'
import type { AccessExplanation } from '../../../client/actions/audit/explain-access.ts'
import { reasonSentences } from '../../../client/audit/reasons.ts'
import type { Client } from '../../../client/create-client.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { findRequest, requestPrefix } from '../../support/names/find-request.ts'
import { openPerson, signingAs } from '../../support/command-options.ts'
import { portalOptions } from '../../support/open-portal.ts'
import type { PersonOptions } from '../../support/command-options.ts'
import { print, printJson } from '../../support/output.ts'
import { isRelationGiven } from '../../support/patient-accounts.ts'
import { ownAccountId } from '../../support/names/references.ts'

interface ExplainOptions extends PersonOptions {
  readonly subject?: Uint8Array
}

const HELP = `
For the patient, their legal representative and the auditors of the patient's institution. Anyone
else, the requester included, is told that there is no such request.

Examples:
  stele access explain 3fa9c1 --wallet ana.json
  stele access explain 3fa9c1 --wallet auditor.json --subject HEX --json`

export function registerExplain(access: Command): void {
  const explain = access
    .command('explain')
    .description('show which consent and which policy decided a request')
    .argument('<request>', 'request id from `stele audit`, or its first digits', requestPrefix)
  portalOptions(explain)
    .option(
      '--subject <patient>',
      'whose trail to search for the first digits (default: your own)',
      ownAccountId,
    )
    .addHelpText('after', HELP)
    .action(run)
}

async function run(request: string, options: ExplainOptions, command: Command): Promise<void> {
  const { client, wallet } = await openPerson(options)
  const others = isRelationGiven(command)
    ? []
    : wallet.relations.slice(1).filter(({ account }) => account !== undefined)
  try {
    // The request may be in the trail of any of the wallet's accounts.
    let asking = explainAs(client, request, options.subject)
    for (const { index } of others) {
      asking = asking.catch((error: unknown) => {
        if (!['RPC_NOT_FOUND', 'USAGE_REQUEST'].includes(errorCode(error) ?? '')) throw error
        return explainAs(signingAs(client, wallet, index), request, options.subject)
      })
    }
    const explained = await asking
    if (options.json === true) return printJson(explained)
    const outcome = explained.decision === 'permit' ? 'allowed' : 'refused'
    const [id, by] = [explained.request, explained.requester].map((each) => each.slice(0, 12))
    print(`Request ${id} by account ${by} was ${outcome} in block ${explained.height}.`)
    for (const sentence of explained.sentences) print(`  ${sentence}`)
  } finally {
    await client.transport.close()
  }
}

async function explainAs(
  client: Client,
  prefix: string,
  subject: Uint8Array | undefined,
): Promise<AccessExplanation> {
  if (prefix.length === 64 && subject === undefined) return explainAccess(client, fromHex(prefix))
  const { entries } = await findRequest(client, prefix, subject === undefined ? {} : { subject })
  const { decision, height, timeMs } = entries[0]!
  return explainAccess(client, decision.request).catch((error: unknown) => {
    // By its id alone, a node cannot find a decision of protocol 1 whose block it has pruned.
    const isOwn = equalBytes(decision.requester, client.signer().id)
    const isWithheld = isOwn && !equalBytes(decision.requester, decision.subject)
    if (errorCode(error) !== 'RPC_NOT_FOUND' || timeMs !== undefined || isWithheld) throw error
    const older = {
      request: toHex(decision.request),
      height,
      subject: toHex(decision.subject),
      requester: toHex(decision.requester),
      decision: decision.decision,
      explanation: null,
    }
    return { ...older, sentences: reasonSentences(older) }
  })
}
