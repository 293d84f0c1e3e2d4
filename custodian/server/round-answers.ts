/**
 * Keeps one slow request, such as the first about a large chart, from holding up the others that
 * were sent in the same batch (a round).
 */

/**
 * How long to wait after the first answer. A custodian that is slow for all is thus not asked
 * twice.
 */
const STRAGGLER_MS = 2_500

/**
 * Awaits a round's answers. A late one is left empty, which tells the caller to send that request
 * again, alone.
 */
export async function answersInTime(
  answers: readonly Promise<Uint8Array>[],
  timeoutMs: number = STRAGGLER_MS,
): Promise<Uint8Array[]> {
  const late = Promise.withResolvers<Uint8Array>()
  if (answers.length > 0) await Promise.race(answers)
  const timer = setTimeout(() => late.resolve(new Uint8Array(0)), timeoutMs)
  const bounded = answers.map((answer) => Promise.race([answer, late.promise]))
  return Promise.all(bounded).finally(() => clearTimeout(timer))
}
