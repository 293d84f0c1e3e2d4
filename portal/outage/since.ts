/** Words for the times of an outage. */
import { formatDate, formatTime } from '../ui/format.ts'

/** It never says "today", because a printout is read on later days too. */
export const sinceWords = (ms: number): string => `${formatDate(ms)}, ${formatTime(ms)}`
