/** Parses JSON so that `JSON.stringify` writes each number with the digits that it had. */
const { rawJSON } = JSON as JSON & { rawJSON(text: string): object }
const NUMBER = /[:,[]\s*(-?\d[\d.eE+-]*)(?=\s*[,}\]])/g

const roundTrips = (source: string): boolean => String(Number(source)) === source

const keepText = (_key: string, value: unknown, context?: { source: string }): unknown =>
  typeof value === 'number' && !roundTrips(context!.source) ? rawJSON(context!.source) : value

/**
 * Parses JSON, and keeps a number such as 1.50 as raw JSON. A reviver is several times slower, so
 * it runs only where a number may need it.
 */
export function parseWithDecimals(text: string): unknown {
  for (const [, source] of text.matchAll(NUMBER))
    if (!roundTrips(source!)) return JSON.parse(text, keepText)
  return JSON.parse(text)
}
