import type * as en from '../proof-menu.ts'

export const text: typeof en.text = { proofs: 'Comprobantes' }
