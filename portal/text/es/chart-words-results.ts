import type * as en from '../chart-words.ts'

export const results: typeof en.text.results = {
  language: 'es',
  otherPanel: 'Otros resultados',
}
