/** The words for results, panels and cultures. */

export const results = {
  /** Chooses among the names in the table of tests. */
  language: 'en' as 'en' | 'es',
  otherPanel: 'Other results',
}
