/**
 * Keeps the code lists of a large study away from the YAML parser, which would need seconds for
 * them. Anyone may send a study to a gateway. The parser sees one member of each list, which is a
 * faulty member if there is one, so it refuses the same studies as it would otherwise.
 */
const LARGE_CHARACTERS = 100_000

const isCodeList = (key: string, value: unknown): value is unknown[] =>
  (key === 'codes' || key === 'except') && Array.isArray(value) && value.length > 0

const isFaulty = (code: unknown): boolean =>
  typeof code !== 'string' || code === '' || code.length > 200 || code.includes('\uFFFD')

const sampled = (key: string, value: unknown): unknown =>
  isCodeList(key, value) ? [value[Math.max(0, value.findIndex(isFaulty))]] : value

/** Undefined for YAML, and for JSON that is not as Stele writes it and so may repeat a key. */
function shortened(text: string): { whole: unknown; short: string } | undefined {
  try {
    const whole: unknown = JSON.parse(text)
    if (JSON.stringify(whole) !== text) return undefined
    return { whole, short: JSON.stringify(whole, sampled) }
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof RangeError) return undefined
    throw error
  }
}

function restoreLists(parsed: unknown, whole: unknown): void {
  if (typeof whole !== 'object' || whole === null) return
  const target = parsed as Record<string, unknown>
  for (const [key, value] of Object.entries(whole))
    if (isCodeList(key, value)) target[key] = value
    else restoreLists(target[key], value)
}

/** Gives what `parse(text)` would. `parse` must refuse unknown keys. */
export function parseAroundCodes<T>(text: string, parse: (text: string) => T): T {
  const json = text.length > LARGE_CHARACTERS ? shortened(text) : undefined
  if (json === undefined) return parse(text)
  const parsed = parse(json.short)
  restoreLists(parsed, json.whole)
  return parsed
}
