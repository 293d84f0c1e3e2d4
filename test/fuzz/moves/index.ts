// Every move, by theme. A move whose name is `contract.call` returns a draft of that call. Any
// other move sends its own transactions.
import { appointing } from './appointments.ts'
import { custody, erasing, storing } from './charts.ts'
import { compacting, droppingDealings } from './compaction.ts'
import { carrying, consenting, stopping } from './consent.ts'
import { drugs } from './drugs.ts'
import { paying, researching } from './fairness.ts'
import { emergencies, family } from './family.ts'
import { membership, policy, restoring } from './governance.ts'
import { accounts, links, readBack, theft } from './identity.ts'
import { limits } from './limits.ts'
import { merging } from './merges.ts'
import { inOutage } from './outages.ts'
import { overruling } from './overrules.ts'
import { claims, coin, correcting } from './payments.ts'
import { reading } from './reading.ts'
import { datasets, trials } from './research.ts'
import { rounds } from './rounds.ts'
import { credentials, findingByName, search } from './search.ts'
import { disputes } from './supply.ts'
import { volumes } from './volumes.ts'
import { planning } from './plans.ts'
import { onPaper } from './paper.ts'
import { inviting } from './inviters.ts'
import { inheriting } from './successions.ts'

/** Each theme with the share of the runs that have it. The dear ones are rarer. */
export const THEMES = [
  [consenting, 0.6],
  [family, 0.4],
  [emergencies, 0.3],
  [theft, 0.3],
  [accounts, 0.3],
  [readBack, 0.3],
  [links, 0.3],
  [membership, 0.3],
  [storing, 0.3],
  [erasing, 0.25],
  [custody, 0.2],
  [policy, 0.2],
  [search, 0.2],
  [drugs, 0.2],
  [coin, 0.15],
  [datasets, 0.15],
  [claims, 0.1],
  [trials, 0.1],
  [credentials, 0.1],
  [limits, 0.1],
]

export const MOVES = Object.assign(
  {},
  overruling,
  inOutage,
  appointing,
  reading,
  carrying,
  compacting,
  correcting,
  disputes,
  droppingDealings,
  findingByName,
  inheriting,
  inviting,
  merging,
  onPaper,
  paying,
  planning,
  researching,
  restoring,
  rounds,
  stopping,
  volumes,
  ...THEMES.map(([moves]) => moves),
)

export const isCall = (name) => /^\w+\.\w+$/.test(name)
