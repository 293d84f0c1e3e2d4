/** The words of the page about a patient's genes. */
import { formatDate } from '../../ui/format.ts'

export const text = {
  title: 'Your genes',
  lead: 'Researchers can ask how many people have a gene change. They get a rough number. If you share sensitive records for research, a study can also use your yes or no. They never get your name or your test.',
  none: 'No gene test',
  noneHint: 'If a hospital keeps a gene test of yours, you can choose here how it is used.',
  questions: (count: number) =>
    count === 0
      ? 'No question has counted you so far.'
      : `${count === 1 ? 'One question has' : `${count} questions have`} counted you so far.`,
  fromForm: 'These choices come from the form you signed. You can change them.',
  refused:
    'In Sharing, you said no to someone or to some research. That comes first, so you may not be counted.',
  what: 'What may your genes be counted for?',
  nothing: 'Nothing',
  nothingHint: 'You are never counted.',
  health: 'Research on health and illness',
  any: 'Any research',
  anyHint: 'This can also be about where families come from.',
  illness: 'Only research on the illness named on your form',
  ancestry: 'Only research on where families come from',
  several: 'Only the kinds of research named on your form',
  rules: 'Your rules',
  save: 'Save my choice',
  saved: 'Saved. Your choice holds from now on.',
  /** For a DUO modifier and its values. */
  rule(name: string, values: readonly string[]): string {
    const dates = (): string =>
      values.map((day) => formatDate(Date.parse(`${day}T12:00`))).join(', ')
    const regions = new Intl.DisplayNames('en', { type: 'region' })
    if (name === 'TS') return `Only until ${dates()}`
    if (name === 'MOR') return `Not until after ${dates()}`
    if (name === 'GS') return `Only in: ${values.map((each) => regions.of(each)).join(', ')}`
    return RULES[name] ?? 'Only in the way that your form says'
  },
}

const RULES: Readonly<Record<string, string>> = {
  NCU: 'Not to make money',
  IRB: 'Only if an ethics board has said yes',
  NPU: 'Only by groups that do not work for profit',
  NPUNCU: 'Not to make money, and only by groups that do not work for profit',
  NPOA: 'Not to find out where families come from',
  GSO: 'Only for studies of genes',
  NMDS: 'Not just to build research tools',
  PUB: 'Only if the results are made public',
  COL: 'Only together with your hospital',
  RTN: 'Only if the results go back to your hospital',
  US: 'Only by the people named on your form',
  IS: 'Only at the places named on your form',
  PS: 'Only for the projects named on your form',
}
