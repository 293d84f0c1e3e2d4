import type * as en from '../../add-ons/research.ts'

const SENSITIVE =
  'Por ejemplo, los de salud mental, VIH, sexualidad, embarazo, drogas, maltrato y genes. Ninguna persona podrá leerlos por este permiso. Puede retirarlo.'

export const text: typeof en.text = {
  title: 'Investigación',
  lead: 'Puede ayudar a la investigación. Los investigadores reciben tablas y totales, nunca su nombre ni sus registros.',
  choices: 'Su elección',
  purposes: {
    HRESCH: ['Usar mis datos en estudios', 'Para saber más sobre la salud y las enfermedades.'],
    PUBHLTH: [
      'Contarme en las cifras de salud pública',
      'Por ejemplo, cuántas personas tienen gripe cada semana.',
    ],
  },
  sensitive: {
    HRESCH: ['Permitir que los estudios usen también mis registros delicados', SENSITIVE],
    PUBHLTH: ['Contar también mis registros delicados', SENSITIVE],
  },
  onlyAt: (places) => `Solo está activado en ${places}.`,
  small:
    'Su hospital revisa antes cada estudio. No se incluyen los registros delicados, como los de salud mental, salvo que usted los añada. Una estancia por otra enfermedad sí cuenta, sin esas partes. Su permiso dura cinco años. Si lo retira, las tablas ya hechas quedan como están.',
  saved: 'Guardado.',
  studies: 'Estudios en sus hospitales',
  none: 'Aún no hay estudios',
  by: (researcher, institution) => `De ${researcher}, ${institution}`,
  used: (days) => `Sus datos se usaron el ${days}.`,
  usedOften: (times, last) => `Sus datos se usaron ${times} veces, la última el ${last}.`,
  reward: 'Si este estudio usa sus datos, puede recibir monedas. Búsquelas en Monedas.',
  terms: 'Qué registros usa',
  notUsed: 'Sus datos no se han usado.',
  usedBadge: 'Usados',
  outBadge: 'No participa',
  optOut: 'No incluirme',
  optIn: 'Incluirme de nuevo',
  about: (action, title) => `${action}: ${title}`,
  unread: (places) => `No pudimos cargar los estudios de ${places}.`,
}
