import type * as en from '../../add-ons/drug-menu.ts'

export const text: typeof en.text = {
  medicines: 'Medicamentos',
  pharmacy: 'Farmacia',
  drugs: 'Fármacos',
}
