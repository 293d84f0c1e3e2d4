import type * as en from '../device-menu.ts'

export const text: typeof en.text = { devices: 'Aparatos', alerts: 'Alertas' }
