/** The words for results, panels and cultures. */

export const results = {
  /** Chooses among the names in the table of tests. */
  language: 'en' as 'en' | 'es',
  zero: '0 may mean not measured',
  vitalVerdicts: {
    NEWS2: { low: 'Very low', high: 'Very high' },
    PEWS: { low: 'Low for the age', high: 'High for the age' },
    ACOG: 'Very high if pregnant',
  },
  vitalMark: (verdict: string, limit: string, source: string): string =>
    `${verdict} (${limit} by ${source}; marked by Stele, not by the sender)`,
  otherPanel: 'Other results',
  groups: {
    laboratory: 'Other laboratory results',
    vitals: 'Vital signs',
    survey: 'Questionnaires',
    other: 'Other results',
  },
  finding: 'Finding',
  culture: 'Culture',
  noOrganism: 'Organism not stated',
  beside: (names: string[]): string => `found at the same time: ${names.join(', ')}`,
  grew: (when: string, names: string[]): string =>
    `a culture of ${when} found: ${names.join(', ')}`,
  unconfirmed: (name: string, resistances: string[]): string =>
    `earlier results${resistances.length > 0 ? `, with resistance (${resistances.join(', ')}),` : ''} were reported for “${name}” and are not confirmed`,
  onlyFile: 'The findings are in an attached file',
  hasCorrection: 'A corrected report exists',
  alsoFile: 'the report has an attached file',
  sameBefore: (count: number, first: string): string =>
    count === 1 ? `the same on ${first}` : `the same ${count} times before, since ${first}`,
  mic: (value: string): string => `MIC ${value}`,
  group: (subId: string): string => `Group ${subId}`,
  verdicts: {
    R: 'Resistant',
    NS: 'Not susceptible',
    SDD: 'Susceptible, depending on the dose',
    I: 'Intermediate',
    S: 'Susceptible',
  },
}
