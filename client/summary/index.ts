/** The entry `stele/summary`: a chart's reconciled summary, and the words for its single records. */
import '../../primitives/platform/require-node.ts'

export { ipsOfChart, summarizeChart } from './chart.ts'
export { openChart } from '../actions/open-chart.ts'
export type { ChartPart, OpenChartInput, OpenedChart } from '../actions/open-chart.ts'
export type { OpenedChartWithNews } from '../actions/open-chart.ts'
export type { ChartNews } from '../news/chart-news.ts'
export { newsItems, urgencyOf, type Urgency } from './news-items.ts'
export { summarize } from '../../clinical/summary/summarize.ts'
export { loadUnits } from '../../clinical/units/load.ts'
export { bundleEntries, ipsOf, type IpsOptions } from '../../clinical/summary/ips.ts'
export { withCommonRemark, type ShownList } from '../../clinical/summary/common-remarks.ts'
export { partOfChart } from './part.ts'
export type { Entry } from '../../clinical/links.ts'
export type { Convert } from '../../clinical/units/quantities.ts'
export type {
  Allergy,
  Conflict,
  Culture,
  Fact,
  Line,
  Medicine,
  Report,
  Result,
  Source,
  Summary,
} from '../../clinical/summary/types.ts'

export * from '../documents/index.ts'
export {
  interpretationWords,
  statusWords,
  type Flag,
  type ReadOptions,
} from '../../clinical/flags.ts'
export { isDeviceData, typeWords, type Kind } from '../../clinical/facts.ts'
export { authorsOf, inGroupOrder, itemsOf, keyOf, referenceWords, type Item } from './items.ts'
export { isSentToPatient } from './items.ts'
export { hasAssumedZone } from '../../clinical/assumed-zone.ts'
export { appointmentParties, isAppointment, nextAppointments } from '../../clinical/appointments.ts'
export {
  isObject,
  joined,
  listOf,
  lookUp,
  objectOf,
  textOf,
  textsAt,
  utf8Of,
} from '../../clinical/json.ts'
export { resourceOf, type Json } from '../../clinical/json.ts'
export { differsFrom, patientKey, peopleIn, type Person } from './people.ts'
export { panelsOf, type Panel, type PanelCell, type PanelRow } from './panels.ts'
export { INGREDIENT_SYSTEM, ingredientCode } from '../../clinical/terminology/ingredient-codes.ts'
export { drugIndex, drugNamed, drugNames } from '../../clinical/terminology/drugs.ts'
export { parseTests, testOfTerm, type Test } from '../../clinical/terminology/tests.ts'
export { findRepeating } from './repeats.ts'
export { trendsOf, type Trend } from './trends.ts'
export { visitWordsOf, type VisitWords } from './visits.ts'
export {
  codesOf,
  conceptOrCode,
  conceptWords,
  dateWords,
  dayWords,
  foldedWords,
  setLocalTime,
} from '../../clinical/values.ts'
export { humanize, numberWords, resultWords, valueWords } from '../../clinical/values.ts'
export { sexWords } from '../../clinical/patient.ts'
export { setChartWords, text as chartWords, type ChartWords } from '../../clinical/words/words.ts'
