import type * as en from '../claim-menu.ts'

export const text: typeof en.text = { bills: 'Facturas', claims: 'Reclamaciones' }
