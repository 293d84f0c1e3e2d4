import type * as en from '../staff-menus.ts'

export const menus: typeof en.menus = {
  invite: 'Invitar',
  desk: 'Atención al paciente',
  import: 'Importar',
  approvals: 'Aprobaciones',
  merges: 'Fusiones',
  feed: 'Mensajes',
  staff: 'Personal',
  clients: 'Clientes',
  reviews: 'Revisiones',
  outage: 'Caída de la red',
  proposals: 'Propuestas',
  network: 'Red',
  representatives: 'Quién actúa por mí',
  helping: 'A quién ayudo',
  emergency: 'Emergencia',
}
