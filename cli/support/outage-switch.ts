/** Signs the switch with which a new hospital reads its own charts in an outage. */
import { toHex } from '../../primitives/bytes.ts'
import { outageSwitchBytes } from '../../primitives/calls/outages.ts'
import { createSigner } from '../../primitives/signature.ts'

/** Returns the value of `outageReads` in custodian.yaml. The custodian sends it to the ledger once. */
export const signFirstOutageSwitch = (governanceSeed: Uint8Array): string =>
  toHex(createSigner(governanceSeed).sign(outageSwitchBytes({ revision: 1, on: true })))
