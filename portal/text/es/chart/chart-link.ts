import type * as en from '../../chart/chart-link.ts'

export const text: typeof en.text = {
  title: 'Este enlace es para el personal clínico',
  why: 'Abre los registros de un paciente para quienes lo atienden. Su cuenta no puede usarlo, así que no se buscó a nadie.',
  start: 'Ir al inicio',
}
