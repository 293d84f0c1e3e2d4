import type * as en from '../../add-ons/device-menu.ts'

export const text: typeof en.text = { devices: 'Aparatos', alerts: 'Alertas' }
