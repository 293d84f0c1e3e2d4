import type * as en from '../trial-menu.ts'

export const text: typeof en.text = { trials: 'Ensayos' }
