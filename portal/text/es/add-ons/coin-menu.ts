import type * as en from '../../add-ons/coin-menu.ts'

export const text: typeof en.text = { coins: 'Monedas' }
