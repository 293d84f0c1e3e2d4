/** `stele feature`: lists the optional features, and votes to switch one on or off. */
import type { Command } from 'commander'
import type { Client } from '../../../client/create-client.ts'
import { getFeature, listFeatureVotes, voteOnFeature } from '../../../client/features/index.ts'
import { yamlText } from '../../../host/yaml-writer.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { featureRow, SWITCHES } from '../../../primitives/calls/features.ts'
import { toJson } from '../../../primitives/codec.ts'
import { readFeatureFile } from './feature-file.ts'
import { print, printJson } from '../../support/output.ts'
import {
  readerOptions,
  withReader,
  type ReaderOptions,
} from '../../support/options/reader-options.ts'
import { voterOptions, withVoter, type VoterOptions } from './voter.ts'

const HELP = `
Examples:
  stele feature list --config city-hospital/custodian.yaml
  stele feature vote coin.yaml --config city-hospital/custodian.yaml --governance governance.json

Each member votes on the same file. It passes with as many votes as finality needs nodes: 3 of 4.
With "on: false" in it, the file switches the feature off. See docs/add-ons/README.md.`

export function register(program: Command): void {
  const feature = program
    .command('feature')
    .description('switch an add-on, or a rule of the consortium, on or off by vote')
    .addHelpText('after', HELP)
  readerOptions(feature.command('list').description("show each feature's settings and open votes"))
    .addHelpText('after', HELP)
    .action((options: ReaderOptions) => withReader(options, (client) => list(client, options)))
  voterOptions(feature.command('vote').description('vote for the settings in a file'))
    .argument('<file>', 'YAML file that names the feature and its settings')
    .addHelpText('after', HELP)
    .action(vote)
}

const short = (id: Uint8Array): string => toHex(id).slice(0, 12)

async function list(client: Client, { json }: ReaderOptions): Promise<void> {
  const { members, needed } = await client.call('cluster_membership', {})
  const numbers = members.map(({ member }) => member)
  const features = await Promise.all(
    SWITCHES.map(async (feature) => {
      const row = await getFeature(client, feature)
      const shown = row && (toJson(featureRow, row) as { settings: { value: object } })
      const votes = await listFeatureVotes(client, feature, numbers)
      return { feature, on: row?.on ?? false, settings: shown?.settings.value ?? null, votes }
    }),
  )
  if (json === true) return printJson({ needed, features })
  for (const { feature, on, settings, votes } of features) {
    print(`${feature}: ${on ? 'on' : 'off'}`)
    if (on && Object.keys(settings!).length > 0)
      print(yamlText(settings!).trimEnd().replaceAll(/^/gm, '  '))
    for (const { change, members: yes } of votes)
      print(`  change ${short(change)} has ${yes.length} of ${needed} votes: members ${yes}`)
  }
}

async function vote(path: string, options: VoterOptions): Promise<void> {
  const wanted = await readFeatureFile(path)
  const feature = wanted.settings.kind
  const outcome = await withVoter(options, ({ client }, key) => voteOnFeature(client, wanted, key))
  if (options.json === true) return printJson({ feature, ...outcome })
  const { change, inForce, tally } = outcome
  if (!inForce) print(`change ${short(change)} has ${tally!.votes} of ${tally!.needed} votes`)
  else print(`${feature} is ${tally ? 'now' : 'already'} ${wanted.on ? 'on' : 'off'}`)
}
