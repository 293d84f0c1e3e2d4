import type * as en from '../drug-menu.ts'

export const text: typeof en.text = { medicines: 'Medicamentos', drugs: 'Fármacos' }
