import type * as en from '../chart-words.ts'

export const results: typeof en.text.results = {
  language: 'es',
  veryLow: (limit) => `Muy bajo (≤ ${limit}, según NEWS2 del Royal College of Physicians)`,
  severeInPregnancy: (limit) => `Muy alto si hay embarazo (≥ ${limit}, según ACOG)`,
  veryHigh: (limit) => `Muy alto (≥ ${limit}, según NEWS2 del Royal College of Physicians)`,
  zero: '0 puede indicar que no se midió',
  otherPanel: 'Otros resultados',
  groups: {
    laboratory: 'Otros análisis',
    vitals: 'Signos vitales',
    survey: 'Cuestionarios',
    other: 'Otros resultados',
  },
  finding: 'Hallazgo',
  culture: 'Cultivo',
  noOrganism: 'Microorganismo no indicado',
  beside: (names) => `hallado al mismo tiempo: ${names.join(', ')}`,
  grew: (when, names) => `un cultivo del ${when} halló: ${names.join(', ')}`,
  mic: (value) => `CMI ${value}`,
  verdicts: {
    R: 'Resistente',
    NS: 'No sensible',
    SDD: 'Sensible, según la dosis',
    I: 'Intermedio',
    S: 'Sensible',
  },
}
