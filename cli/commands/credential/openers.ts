/** The commands with which members deal the opening key, and open an anonymous request. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { webRandom } from '../../../client/platform.ts'
import { listOpenings, openRequest } from '../../../client/credentials/index.ts'
import type { Opener, Opening } from '../../../client/credentials/index.ts'
import { writeDurably } from '../../../host/durable-file.ts'
import { readInput } from '../../../host/input-file.ts'
import { yamlText } from '../../../host/yaml-writer.ts'
import { maybeFromHex, toHex } from '../../../primitives/bytes.ts'
import { FEATURE_SETTINGS } from '../../../primitives/calls/feature-settings.ts'
import { toJson } from '../../../primitives/codec.ts'
import { errorCode } from '../../../primitives/error.ts'
import { dealOpeningKey } from '../../../privacy/credentials/opening.ts'
import { openDesk } from '../../support/command-options.ts'
import { plain, print, printJson } from '../../support/output.ts'
import { usage } from '../../support/usage.ts'
import { withVoter, type VoterOptions } from '../feature/voter.ts'
import { dayText } from './holders.ts'

function openingText(opening: Opening): string {
  const { request, use, issuer, day, votes, needed, passed, parts, holder } = opening
  const voters = votes.map(({ member, reason }) => `member ${member} (${reason})`).join(', ')
  const lines = [
    `${toHex(request)}: a ${use.kind} on ${dayText(day)}, by staff of member ${issuer}`,
    `  ${votes.length} of ${needed} votes: ${voters}`,
  ]
  if (holder !== null) lines.push(`  opened: ${plain(holder.name)}, ${toHex(holder.account)}`)
  else if (parts.length >= needed) lines.push("  opened: nobody in the issuer's staff directory")
  else if (passed)
    lines.push(
      `  ${parts.length} of ${needed} parts; the others run \`stele credential open\` again`,
    )
  return lines.join('\n')
}

async function readShare(path: string): Promise<Uint8Array> {
  const input = await readInput(path, 1024)
  if ('rule' in input) throw usage(`--share ${input.rule}`)
  const share = maybeFromHex(new TextDecoder().decode(input.bytes).trim())
  // The last byte of a scalar is below that of the group's order.
  if (share?.length === 32 && share[31]! < 0x74) return share
  throw usage('--share is not a file from `stele credential ceremony`')
}

export async function open(
  account: Uint8Array,
  options: VoterOptions & { readonly share: string; readonly reason: Opener['reason'] },
): Promise<void> {
  const share = await readShare(options.share)
  const opening = await withVoter(options, ({ client, member }, governanceKey) =>
    openRequest(client, account, { member, governanceKey, share, reason: options.reason }),
  )
  if (options.json === true) printJson(opening)
  else print(openingText(opening))
}

export async function list(options: Omit<VoterOptions, 'governance'>): Promise<void> {
  const institution = await openDesk(options)
  const openings = await listOpenings(institution.client).finally(() => institution.close())
  if (options.json === true) printJson({ openings })
  else print(openings.map(openingText).join('\n') || 'no member has voted to open a request')
}

export async function ceremony(options: {
  readonly members: readonly number[]
  readonly threshold: number
  readonly out: string
  readonly json?: boolean
}): Promise<void> {
  const { threshold, out } = options
  const members = [...new Set(options.members)]
  if (threshold > members.length || members.length > 64)
    throw usage('--members must name at least --threshold members, and at most 64')
  try {
    mkdirSync(out, { mode: 0o700 })
  } catch (error) {
    throw errorCode(error) === 'EEXIST' ? usage('--out exists; name a new folder') : error
  }
  const { settings, shares } = dealOpeningKey(members, threshold, webRandom)
  const files = { settings: join(out, 'credentials.yaml'), shares: [] as string[] }
  for (const [member, share] of shares) {
    files.shares.push(join(out, `opening-share-${member}.txt`))
    await writeDurably(files.shares.at(-1)!, `${toHex(share)}\n`)
  }
  const shown = toJson(FEATURE_SETTINGS.credentials, settings) as object
  await writeDurably(files.settings, yamlText({ feature: 'credentials', ...shown }))
  if (options.json === true) return printJson(files)
  print(`wrote ${files.settings} and ${members.length} shares; the key itself was not kept`)
  print('Give each member its share, delete it here, and have them run `stele feature vote`.')
}
