/** The custodian's real handlers for a test that has a key store, but no ledger. */
import { dispatcher } from '../../../custodian/server/dispatch.ts'
import { HANDLERS } from '../../../custodian/server/handlers.ts'
import { silentLogger } from '../../../primitives/ports.ts'

export const NO_INDEX = {
  segments: 0,
  records: 0,
  dealing: 0,
  holders: [],
  busy: false,
  waiting: 0,
  unreadable: 0,
  formatOne: null,
  failure: null,
}

const IDLE_PARTS = {
  backups: {
    backUp() {},
    stage() {},
    enrol() {},
    busy() {},
    changed() {},
    giveWay() {},
    isCurrent: () => false,
  },
  indexer: {
    carryOut: () => NO_INDEX,
    expect() {},
    identityClaimed() {},
    packKept() {},
    written() {},
  },
  addOns: [],
  custody: { admit() {}, isPredecessor() {}, requireKeeping() {}, current: {} },
  tombstones: { answer: () => [] },
  mayAnswer() {},
  mayLookUp() {},
  isRegistered: async () => false,
  distinct: (accounts) => accounts,
  logger: silentLogger,
}
const HEALTHY = { freeBytes() {}, repairPace() {}, reachesNode: () => true }

/** The parts of a `CustodianDoor`. `handlers` replace the real ones of the same names. */
export function withoutLedger({ handlers = {}, ...given }) {
  const parts = { ...IDLE_PARTS, ...given }
  return {
    dispatch: dispatcher({ ...HANDLERS, ...HEALTHY, ...handlers }, parts),
    logger: parts.logger,
  }
}
