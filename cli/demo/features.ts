/** Switches the optional features on in a development network, with the example settings. */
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
import { allowPayers } from '../../add-ons/claims/cli/payer-policy.ts'
import { INSTITUTIONS } from './people.ts'

type Settings = FeatureRow['settings']

/** The same as in `examples/features/`. */
export const SAMPLE_SETTINGS: readonly Settings[] = [
  {
    kind: 'coin',
    value: {
      confirmers: [1],
      coinsPerMonth: 10_000,
      poolPercent: 20,
      purchasesPerMonth: 10_000_000,
      approvers: [1],
      poolPerCost: 5000,
      poolPerYear: 20_000,
      rewardPerPerson: 100,
    },
  },
  { kind: 'claims', value: { payers: [4] } },
  {
    kind: 'drugs',
    value: {
      manufacturers: [{ member: 4, prefixes: ['9521004'] }],
      wholesalers: [{ member: 3, prefixes: ['9521003'] }],
      pharmacies: [
        { member: 1, prefixes: ['9521001'] },
        { member: 2, prefixes: ['9521002'] },
      ],
      regulators: [3],
    },
  },
]

/** Puts each member's share of the opening key in its folder. */
async function dealShares(directory: string): Promise<Settings> {
  const members = INSTITUTIONS.map((_, at) => at + 1)
  const { settings, shares } = dealOpeningKey(members, 3, webRandom)
  for (const [member, share] of shares) {
    const path = join(directory, INSTITUTIONS[member - 1]!.slug, 'opening-share.txt')
    writeFileSync(path, `${toHex(share)}\n`, { mode: 0o600 })
  }
  return { kind: 'credentials', value: settings }
}

/** Leaves a feature alone once the members have decided on it. */
export async function switchOnFeatures(
  directory: string,
  features: readonly Feature[],
): Promise<void> {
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
    if (feature === 'claims') await allowPayers(voters)
    const settings =
      SAMPLE_SETTINGS.find(({ kind }) => kind === feature) ?? (await dealShares(directory))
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
