// Every step that a change of members or a restore can print, for one way of naming the files.
import { remainingSteps } from '../../../cli/commands/backup/steps.ts'
import {
  nextSteps,
  repairStep,
  stepsAfterProposing,
} from '../../../cli/support/membership-progress.ts'

const MEMBERS = [1, 2, 3, 4]
const ID = 'ab'.repeat(32)
const removal = { kind: 'remove', value: { member: 4 } }
const membership = {
  needed: 3,
  voters: MEMBERS,
  asOf: { height: 9 },
  activations: [{ contract: 'membership', version: 6, height: 1 }],
  members: MEMBERS.map((member) => ({ member, node: member, name: 'any', active: true })),
  nodes: MEMBERS.map((node) => ({ node, member: node, connected: node < 4, refused: null })),
  proposals: [{ proposal: ID, state: 'open', ballots: [] }],
  open: ID,
  underWay: null,
  plan: { node: 4, member: 4, incoming: null, successor: 1, awaited: [2], waived: [] },
}
const successions = [
  { departed: 5, successor: null },
  { departed: 5, successor: 1, waitsFor: 'key' },
  { departed: 5, successor: 1, waitsFor: 'repair', delayEnds: null },
]

export function changeSteps(own) {
  const afterProposing = (isPlanned) => stepsAfterProposing(removal, { isPlanned }, membership, own)
  return [
    ...nextSteps(membership, { own, successions }),
    ...afterProposing(true),
    ...afterProposing(false),
    repairStep(own),
  ]
}

export function siteRestoreSteps() {
  const configs = { node: {}, gateway: {}, custodian: { senders: [{ acknowledge: 'queued' }] } }
  const replacement = {
    node: 5,
    rpc: 'https://lake.example',
    governance: ['--offline', '/media/offline'],
    config: 'custodian.yaml',
    isSite: true,
    membership,
  }
  return remainingSteps('/srv/stele', { member: 4, formatOne: 0, configs }, replacement, [])
}
