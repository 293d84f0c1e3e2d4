/** The words for what has arrived in a chart since a clinician last opened it. */

const number = (n: number): string => n.toLocaleString('en')

export const text = {
  mark: 'New records',
  markDelayed: 'Records delayed',
  marksPending: 'Checking for new records…',
  marksFailed: 'We could not check for new records. A patient without a mark may have some.',

  title: 'New since you last opened this chart',
  titleFirst: 'New since you opened this chart',
  lead: (n: number, since: string): string =>
    `${number(n)} record${n === 1 ? '' : 's'} since ${since}.`,
  flaggedFirst: 'Flagged results come first.',
  nothing: (since: string): string => `Nothing is new since you last opened this chart, ${since}.`,
  critical: 'Critical',
  showMore: (next: number, left: number): string =>
    next === left ? `Show ${next} more` : `Show ${next} more of ${number(left)}`,
  unopened: (n: number, isCut: boolean): string =>
    `${isCut ? 'Over ' : ''}${number(n)} more arrived before these. They are in the chart, but not listed here, even if flagged.`,
  unknown: 'We could not check what is new in this chart. Refresh to try again.',
  unchecked: (places: string): string =>
    `We could not check everything at ${places}, so more may be new.`,
  notSaved: 'We could not note that you have seen this chart, so it may be marked as new again.',
}
