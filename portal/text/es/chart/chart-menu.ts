import type * as en from '../../chart/chart-menu.ts'

export const text: typeof en.text = {
  records: 'Registros',
  erase: 'Borrar',
  patients: 'Mis pacientes',
  find: 'Buscar paciente',
  search: 'Buscar',
  breakGlass: 'Emergencia',
}
