import type * as en from '../../add-ons/genome.ts'
import { formatDate } from '../../../ui/format.ts'
import { counted, LOCALE } from '../common.ts'

export const text: typeof en.text = {
  title: 'Sus genes',
  lead: 'Los investigadores pueden preguntar cuántas personas tienen un cambio en un gen. Reciben un número aproximado. Si usted comparte registros delicados para investigación, un estudio también puede usar el dato de si lo tiene o no. Nunca reciben su nombre ni su prueba.',
  none: 'No hay pruebas genéticas',
  noneHint: 'Si un hospital guarda una prueba genética suya, aquí puede elegir cómo se usa.',
  questions: (count) =>
    count === 0
      ? 'Hasta ahora, sus datos no se han contado en ninguna pregunta.'
      : `Hasta ahora, sus datos se han contado en ${counted(count, 'pregunta')}.`,
  fromForm: 'Estas opciones vienen del formulario que firmó. Puede cambiarlas.',
  refused:
    'En Compartir, dijo que no a alguien o a alguna investigación. Eso tiene prioridad, así que quizá sus datos no se cuenten.',
  what: '¿Para qué se pueden contar sus genes?',
  nothing: 'Para nada',
  nothingHint: 'Sus datos nunca se cuentan.',
  health: 'Investigación sobre salud y enfermedades',
  any: 'Cualquier investigación',
  anyHint: 'También puede ser sobre el origen de las familias.',
  illness: 'Solo investigación sobre la enfermedad que indica su formulario',
  ancestry: 'Solo investigación sobre el origen de las familias',
  several: 'Solo los tipos de investigación que indica su formulario',
  rules: 'Sus reglas',
  save: 'Guardar mi elección',
  saved: 'Guardado. Su elección vale desde ahora.',
  rule(name, values) {
    const dates = (): string =>
      values.map((day) => formatDate(Date.parse(`${day}T12:00`))).join(', ')
    const regions = new Intl.DisplayNames(LOCALE, { type: 'region' })
    if (name === 'TS') return `Solo hasta el ${dates()}`
    if (name === 'MOR') return `Solo después del ${dates()}`
    if (name === 'GS') return `Solo en: ${values.map((each) => regions.of(each)).join(', ')}`
    return RULES[name] ?? 'Solo como lo indica su formulario'
  },
}

const RULES: Readonly<Record<string, string>> = {
  NCU: 'No para ganar dinero',
  IRB: 'Solo si lo aprobó un comité de ética',
  NPU: 'Solo por grupos sin fines de lucro',
  NPUNCU: 'No para ganar dinero, y solo por grupos sin fines de lucro',
  NPOA: 'No para averiguar el origen de las familias',
  GSO: 'Solo para estudios de genes',
  NMDS: 'No con el único fin de crear herramientas de investigación',
  PUB: 'Solo si se publican los resultados',
  COL: 'Solo junto con su hospital',
  RTN: 'Solo si los resultados vuelven a su hospital',
  US: 'Solo por las personas que indica su formulario',
  IS: 'Solo en los lugares que indica su formulario',
  PS: 'Solo para los proyectos que indica su formulario',
}
