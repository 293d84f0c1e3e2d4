import type * as en from '../patient-menu.ts'

export const menu: typeof en.menu = {
  home: 'Inicio',
  sharing: 'Compartir',
  genome: 'Genes',
  activity: 'Actividad',
  ask: 'Pedir acceso',
}
