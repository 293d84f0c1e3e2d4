/** Switches the optional features on in a development network, with the example settings. */
import { hkdfSync } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { voteOnFeature, getFeature, type Feature } from '../../client/features/index.ts'
import { webRandom } from '../../client/platform.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { openInstitution } from '../../institution/core/institution.ts'
import { readGovernanceKey } from '../../keystore/governance-key.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { FeatureRow } from '../../primitives/calls/features.ts'
import { createSigner } from '../../primitives/signature.ts'
import { dealOpeningKey } from '../../privacy/credentials/opening.ts'
import type { AddOn } from '../support/add-on.ts'
import { INSTITUTIONS } from './people.ts'

type Settings = FeatureRow['settings']

/**
 * Puts each member's share of the opening key in its folder. The key is derived from the first
 * member's passphrase, so the shares still fit if the votes of an earlier attempt arrive late.
 */
async function dealShares(directory: string): Promise<Settings> {
  const members = INSTITUTIONS.map((_, at) => at + 1)
  const secret = readFileSync(join(directory, INSTITUTIONS[0]!.slug, 'passphrase'))
  let drawn = 0
  function bytes(length: number): Uint8Array {
    drawn++
    return new Uint8Array(hkdfSync('sha256', secret, '', `opening key ${drawn}`, length))
  }
  const { settings, shares } = dealOpeningKey(members, 3, { ...webRandom, bytes })
  for (const [member, share] of shares) {
    const path = join(directory, INSTITUTIONS[member - 1]!.slug, 'opening-share.txt')
    writeFileSync(path, `${toHex(share)}\n`, { mode: 0o600 })
  }
  return { kind: 'credentials', value: settings }
}

/** Leaves a feature alone once the members have decided on it, or if its add-on is not listed. */
export async function switchOnFeatures(
  directory: string,
  features: readonly Feature[],
  addOns: readonly AddOn[],
): Promise<void> {
  const samples = addOns.flatMap((addOn) => addOn.sampleFeature ?? [])
  const voters = await Promise.all(
    INSTITUTIONS.slice(0, 3).map(async ({ slug }) => {
      const config = loadCustodianConfig(join(directory, slug, 'custodian.yaml'))
      const key = join(directory, slug, 'governance.json')
      const passphrase = readFileSync(config.passphraseFile!, 'utf8').trim()
      const governanceKey = createSigner(await readGovernanceKey(key, undefined, config))
      return { institution: await openInstitution(config, passphrase), governanceKey }
    }),
  )
  async function switchOn(feature: Feature): Promise<void> {
    if ((await getFeature(voters[0]!.institution.client, feature)) !== undefined) return
    const sample = samples.find(({ settings }) => settings.kind === feature)
    await sample?.prepare?.(voters)
    const settings = feature === 'credentials' ? await dealShares(directory) : sample?.settings
    if (settings === undefined) return
    await Promise.all(
      voters.map(({ institution, governanceKey }) =>
        voteOnFeature(institution.client, { on: true, settings }, governanceKey),
      ),
    )
  }
  try {
    await Promise.all(features.map(switchOn))
  } finally {
    await Promise.all(voters.map(({ institution }) => institution.close()))
  }
}
