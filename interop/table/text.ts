/** Blanks, letter case and missing-value markers in cells and column names. */

/** Anything but printable ASCII, or a blank at either end. */
const UNUSUAL = /[^\x21-\x7e ]|^ | $/
/** Normalizing a run of accents is quadratic, so a grapheme joiner (U+034F) cuts it after 30. */
const ACCENT = String.raw`[[\p{M}\uff9e\uff9f]--\u034f]`
const ACCENT_RUN = new RegExp(`${ACCENT}{30}(?=${ACCENT})`, 'gv')

/** The cell in composed Unicode form, with plain spaces and without blanks at its ends. */
export function cleanText(cell: string): string {
  if (!UNUSUAL.test(cell)) return cell
  return cell
    .replaceAll(/[\u200b\u2060\ufeff]/g, '')
    .replaceAll(/[\u00a0\u2000-\u200a\u202f]/g, ' ')
    .replaceAll(ACCENT_RUN, '$&\u034f')
    .trim()
    .normalize('NFC')
}

/** Equal for texts that differ only in letter case, character width or blanks. */
export function foldText(text: string): string {
  return cleanText(text).normalize('NFKC').toLowerCase().replaceAll(/\s+/g, ' ')
}

/** Equal for column names that also differ in how their words are joined. */
export function foldName(name: string): string {
  return foldText(name).replaceAll(/[ _-]+/g, '')
}

/** The words of a column name, in lower case and joined by spaces: `homeZip_5` is `home zip 5`. */
export function wordsOfName(name: string): string {
  return foldText(name.replaceAll(/(?<=[a-z])(?=[A-Z\d])/g, ' '))
    .replaceAll(/[^\p{L}\d]+/gu, ' ')
    .trim()
}

const MARKER =
  /^(?:#?n\/a|n\.a\.?|<na>|[([<]?null[)\]>]?|\\n|\.|#(?:div\/0!|value!|ref!|name\?|num!|null!|nv))$/i
/** Case matters in these: Na is sodium, and Nan and Nat are names. */
const EXACT_MARKERS = new Set(['NA', 'NaN', 'nan', 'NaT'])
const WORD_MARKER =
  /^(?:[-–—?]+|na|nan|nil|none|unk|unknown|missing|n\.?d\.?|k\. ?a\.|not (?:known|recorded|available|applicable|stated))$/i

/** Whether the text means "missing" in a column of any type. */
export function isMissingMarker(text: string): boolean {
  return EXACT_MARKERS.has(text) || MARKER.test(text)
}

/** Whether the text means "missing" among numbers, dates or postcodes. Among texts it is a value. */
export function isMissingWord(text: string): boolean {
  return WORD_MARKER.test(text)
}
