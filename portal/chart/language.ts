/** Importing this makes the SDK read charts in the portal's language. */
import { setChartWords } from 'stele/summary'
import { text } from '../text/chart/chart-words.ts'

setChartWords(text)
