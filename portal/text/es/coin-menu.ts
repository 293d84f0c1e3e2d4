import type * as en from '../coin-menu.ts'

export const text: typeof en.text = { coins: 'Monedas' }
