import type * as en from '../../add-ons/trial-menu.ts'

export const text: typeof en.text = { trials: 'Ensayos' }
