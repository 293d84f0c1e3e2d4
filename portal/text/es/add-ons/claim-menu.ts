import type * as en from '../../add-ons/claim-menu.ts'

export const text: typeof en.text = { bills: 'Facturas', claims: 'Reclamaciones' }
