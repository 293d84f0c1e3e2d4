// Asks, as a patient's hospital, whether her chart has news for her.
import { toHex } from '../../../primitives/bytes.ts'

/** Returns a function that gives the status of what has arrived since this call. */
export async function newsSinceNow(hospital, subject) {
  const id = toHex(subject)
  function ask(after) {
    const charts = [{ subject: id, after, purpose: 'PATRQT' }]
    return hospital.callSigned('chart_news', { charts, reader: id, consistency: 'linearizable' })
  }
  const { height } = await ask(0)
  return async () => (await ask(height)).items[0].status
}
