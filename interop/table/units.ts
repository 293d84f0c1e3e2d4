/** Recognises units of measure, in a row below the header or after a number. */

const WORDS = `y yr yrs year years jahre ans años mo month months wk week weeks d day days tage
  h hr hrs hour hours min minutes s sec kg kgs g mg µg μg ug mcg lb lbs pounds oz m cm mm in inch
  inches ft l ml dl mmhg kpa bpm % percent °c °f iu u eur usd gbp chf € $ £ kcal points`
const UNITS = new Set(WORDS.split(/\s+/))
/** A unit with one or two slashes, such as `mg/dl`, `10^9/l` or `ml/min/1.73m2`. */
const RATIO = /^(?:[a-zµμ]{0,5}|1|x?10[\^*e]?\d{1,2})(?:\/[a-zµμ\d.^²³ ]{1,8}){1,2}$/
const DATE_PATTERN = /^(?:[ymdjt]{1,4}[-./]){2}[ymdjt]{1,4}\b/

export function isUnit(text: string): boolean {
  const lower = text.toLowerCase()
  if (UNITS.has(lower)) return true
  // A letter after a slash tells a ratio of units from a fraction such as 1/2.
  return RATIO.test(lower) && /\/ ?[a-zµμ]/.test(lower) && lower !== 'n/a'
}

/** Whether a cell names a unit or a format: `kg`, `[mmol/l]`, `in years`, `YYYY-MM-DD`. */
export function isUnitLabel(cell: string): boolean {
  const text = cell.replace(/^[([](.*)[)\]]$/, '$1').replace(/^in /i, '')
  return isUnit(text) || DATE_PATTERN.test(text.toLowerCase()) || /^(?:units?|date)$/i.test(text)
}
