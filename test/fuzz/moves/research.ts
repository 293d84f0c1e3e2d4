// Trials, and data sets with their releases and rewards.
import * as sets from '../../../contracts/anonymization/tables.ts'
import * as tables from '../../../contracts/trials/tables.ts'
import { trialId } from '../../../primitives/calls/trials.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { FIGURES, TERMS } from '../../helpers/dataset-scene.ts'
import { times } from '../draw.ts'
import { anyOf, institution, inTurn, often, recent, U32_MAX } from './choices.ts'

const hashes = (d) => ({ protocol: d.bytes(), primary: d.bytes(), secondary: d.bytes() })

const bySponsor = (argsOf) => (s, d) => {
  const { id: trial } = recent(s, d, 'trial')
  const row = s.reader.get(tables.trials, trial)
  return { by: s.institution(row.sponsor), args: { trial, ...argsOf(d, row) } }
}

const bySite = (argsOf) => (s, d) => {
  const { id: trial } = d.pick(s.all('trial').slice(-2))
  const row = s.reader.get(tables.trials, trial)
  const site = d.of(...row.sites)
  const participant = bytes32(`participant ${site} ${d.below(2)}`)
  const slot = bytes32('slot')
  const revision = (s.reader.get(tables.slots, trial, participant, slot)?.revision ?? 0) + 1
  return {
    by: s.institution(site),
    args: { trial, participant, ...argsOf(d, row, { slot, revision }) },
  }
}

export const trials = {
  'trials.register': often(0.4, (s, d) => ({
    by: institution(s, d),
    args: { seed: d.bytes(), ...hashes(d), sites: d.of([1], [1, 2]), windowDays: 7 },
    done: ({ by, args }) => s.add('trial', { id: trialId(by.member, args.seed) }),
  })),
  'trials.amend': often(
    0.4,
    bySponsor((d, row) => ({ version: row.version + 1, ...hashes(d), sites: [1, 2] })),
  ),
  'trials.consent': often(
    2,
    bySite((d, { version }) => ({ version, consent: d.bytes() })),
  ),
  'trials.withdraw': often(
    0.5,
    bySite(() => ({})),
  ),
  'trials.entry': often(
    2,
    bySite((d, _, place) => ({ ...place, commitment: d.bytes() })),
  ),
  'trials.lock': often(
    0.4,
    bySponsor(() => ({})),
  ),
  'trials.results': bySponsor((d, row) => ({ number: row.results + 1, results: d.bytes() })),
}

function datasetOf(s, d) {
  const dataset = bytes32(`data set ${d.of(0, 0, 0, 1)}`)
  return { dataset, version: s.reader.get(sets.datasets, dataset)?.latest ?? 0 }
}

function requestOf(s, d, share = 0.8) {
  const { id } = d.pick(s.all('data request').slice(d.chance(share) ? -1 : 0))
  return { request: id, ...s.reader.get(sets.releaseRequests, id) }
}

function releaseOf(s, d) {
  const { id } = d.pick(s.all('release').slice(d.chance(0.8) ? -1 : 0))
  return { release: id, author: s.institution(s.reader.get(sets.releases, id).author) }
}

const onRelease = (argsOf) => (s, d) => ({
  by: institution(s, d),
  args: { release: releaseOf(s, d).release, ...argsOf(d) },
})

export const datasets = {
  'anonymization.define': often(0.5, (s, d) => {
    const { dataset, version } = datasetOf(s, d)
    const mode = d.of(
      { mode: 'joint', contributorsMin: 2 },
      { openings: d.of(0, 4, 4), contributorsMin: 1 },
    )
    const terms = { ...TERMS, ...mode, budget: d.of(TERMS.budget, U32_MAX) }
    return { by: s.institution(1), args: { dataset, version: version + 1, terms } }
  }),
  'anonymization.request': often(0.7, (s, d) => ({
    by: anyOf(s, d, 'researcher'),
    args: { ...datasetOf(s, d), purpose: 'HRESCH', detailsHash: d.bytes() },
    done: ({ id, events }) =>
      events.requested.decision === 'permit' && s.add('data request', { id }),
  })),
  'anonymization.select': often(3, (s, d) => ({
    by: institution(s, d),
    args: {
      request: requestOf(s, d).request,
      persons: d.of(100, 100, 50_000_000),
      selection: d.bytes(),
      original: d.bytes(),
    },
  })),
  'anonymization.close': (s, d) => ({
    by: institution(s, d),
    args: { request: requestOf(s, d).request },
  }),
  'anonymization.release': often(2, (s, d) => ({
    by: s.institution(1),
    args: {
      request: requestOf(s, d).request,
      release: d.bytes(),
      document: d.bytes(),
      readAtHeight: s.replicas.height,
      figures: FIGURES,
    },
    done: ({ id }) => s.add('release', { id }),
  })),
  'anonymization.challenge': onRelease((d) => ({ seed: d.bytes() })),
  'anonymization.overlap': often(
    2,
    onRelease((d) => ({ position: d.of(0, 0, 1), part: d.bytes() })),
  ),
  'anonymization.compare'(s, d) {
    const { release, author } = releaseOf(s, d)
    const size = d.of(0, 1, 50)
    const figures = {
      common: size,
      smallestIntersection: size,
      smallestLeft: 0,
      smallestJoined: 0,
      refines: size !== 1,
      exposes: false,
    }
    const position = s.reader.get(sets.comparisons, release)?.compared ?? 0
    return {
      by: author,
      args: { release, comparisons: d.chance(0.6) ? [{ position, figures }] : [] },
    }
  },
  'anonymization.attest': often(
    5,
    onRelease((d) => ({ verdict: d.chance(0.9) ? 'sound' : 'rows' })),
  ),
  'anonymization.end': onRelease(() => ({})),
  'anonymization.contribute': (s, d) => ({
    by: institution(s, d),
    args: { ...datasetOf(s, d), persons: d.of(100, U32_MAX), original: d.bytes() },
  }),
  'anonymization.spend': (s, d) => ({
    by: anyOf(s, d, 'researcher'),
    args: {
      ...datasetOf(s, d),
      purpose: 'HRESCH',
      query: d.bytes(),
      mechanism: d.of('laplace', 'linked'),
      epsilon: d.of(1000, 2 ** 31),
    },
  }),
  'coin.offerReward': (s, d) => ({
    by: s.institution(1),
    args: { request: requestOf(s, d).request, amount: 100n },
  }),
  'coin.settleReward': (s, d) => ({
    by: institution(s, d),
    args: { request: requestOf(s, d, 0.3).request },
  }),
}

const onDatasets = (...names) =>
  inTurn(
    datasets,
    names.map((name) => (name.includes('.') ? name : `anonymization.${name}`)),
  )
datasets['a table is released'] = onDatasets(
  'define',
  'request',
  'coin.offerReward',
  ...times(4, () => 'select'),
  'close',
  'release',
)
datasets['a noisy answer is paid for'] = onDatasets(
  'define',
  ...times(6, () => 'contribute'),
  'spend',
)
