import type * as en from '../../add-ons/proof-menu.ts'

export const text: typeof en.text = { proofs: 'Comprobantes' }
