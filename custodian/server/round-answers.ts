/** Keeps one slow request, such as the first about a large chart, from holding up its round. */

/** Counted from the first answer, so that a custodian that is slow for all is not asked twice. */
const STRAGGLER_MS = 2_500

/** An empty answer tells the caller to send that request again, alone. */
export async function answersInTime(
  answers: readonly Promise<Uint8Array>[],
  patienceMs: number = STRAGGLER_MS,
): Promise<Uint8Array[]> {
  const late = Promise.withResolvers<Uint8Array>()
  if (answers.length > 0) await Promise.race(answers)
  const timer = setTimeout(() => late.resolve(new Uint8Array(0)), patienceMs)
  const bounded = answers.map((answer) => Promise.race([answer, late.promise]))
  return Promise.all(bounded).finally(() => clearTimeout(timer))
}
