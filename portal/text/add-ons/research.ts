/** The patient's page about studies. */
const SENSITIVE =
  'Such as those on mental health, HIV, sex, pregnancy, drug use, abuse and genes. No person gets to read them. You can take this back.'

export const text = {
  title: 'Research',
  lead: 'You can help research. Researchers get tables and counts, never your name or your records.',
  choices: 'Your choice',
  purposes: {
    HRESCH: ['Use my data in studies', 'To learn more about health and illness.'],
    PUBHLTH: ['Count me in public health figures', 'Such as how many people have flu each week.'],
  },
  sensitive: {
    HRESCH: ['Let studies use my sensitive records too', SENSITIVE],
    PUBHLTH: ['Count my sensitive records too', SENSITIVE],
  },
  onlyAt: (places: string): string => `This is on only at ${places}.`,
  small:
    'Your hospital checks each study first. Sensitive records, such as those on mental health, are left out unless you add them. A stay for another illness still counts, without those parts. A yes lasts five years. If you stop, tables that were made before stay as they are.',
  saved: 'Saved.',
  studies: 'Studies at your hospitals',
  none: 'There are no studies yet',
  by: (researcher: string, institution: string): string => `By ${researcher}, ${institution}`,
  used: (days: string): string => `Your data was used on ${days}.`,
  usedOften: (times: number, last: string): string =>
    `Your data was used ${times} times, last on ${last}.`,
  reward: 'If this study uses your data, you can get coins. Look under Coins.',
  terms: 'Which records it uses',
  notUsed: 'Your data has not been used.',
  usedBadge: 'Used',
  outBadge: 'You opted out',
  optOut: 'Leave me out',
  optIn: 'Include me again',
  about: (action: string, title: string): string => `${action}: ${title}`,
  unread: (places: string): string => `We could not load the studies at ${places}.`,
}
