/** The words that the SDK adds when it reads a chart. */
export { chartWords as text } from 'stele/summary'
