import type * as en from '../../chart/left-out.ts'
import { counted } from '../common.ts'

export const text: typeof en.text = {
  checking: 'Comprobando qué queda fuera…',
  title: 'Qué queda fuera',
  counts: {
    allergies: (n) => counted(n, 'alergia'),
    medicines: (n) => counted(n, 'medicamento actual', 'medicamentos actuales'),
    documents: (n) => counted(n, 'documento'),
  },
  kinds: { allergies: 'Alergias', medicines: 'Medicamentos actuales', documents: 'Documentos' },
  leavesOut: (counts) => `Esto deja fuera ${counts}.`,
  inPart: {
    title: 'Se comparte solo en parte',
    counted: (counts) => `Esto comparte solo algunos de los registros de ${counts}.`,
    hint: 'Un registro actual de cada uno sigue cerrado, pero podrán leer su nombre en otros registros.',
  },
  nothing:
    'No queda fuera ninguna alergia ni ningún medicamento actual de los que hoy constan en sus registros.',
  risk: 'Un médico que no sabe de una alergia o un medicamento podría darle algo que le haga daño. Al médico no se le avisa de que falta algo.',
  include: (counts) => `Incluir ${counts}`,
  opens:
    'Marque lo que quiere incluir. Podrán leer esos registros completos, con las notas y las correcciones futuras. Eso puede revelar por qué recibe tratamiento. No abre el resto del tema ni las recetas nuevas.',
  dated: (name, date) => `${name} (${date})`,
  alsoOpens: (names) => `Esto también abre: ${names}.`,
  obstacles: {
    refused: (name) =>
      `${name}: usted lo prohibió antes, o prohibió un registro relacionado. Para incluirlo, quite esa prohibición en Compartir.`,
    orphan: (name) =>
      `${name}: no se puede compartir aquí, porque no encontramos los registros a los que pertenece. Puede descargarlo y entregarlo usted.`,
    untagged: (name) =>
      `${name}: no se puede incluir por separado. Vuelva atrás y marque el tipo o el tema, o los archivos privados.`,
  },
  arrived: {
    title: 'Documentos nuevos que no se comparten',
    cannotSee: (name, n) =>
      `Lo que se comparte con ${name} deja fuera ${counted(n, 'documento nuevo', 'documentos nuevos')}.`,
    why:
      'Un documento queda cerrado si puede mencionar un tema sensible. ' +
      'A las personas con quienes comparte no se les avisa de que falta. ' +
      'Si lo incluye, podrán leerlo completo, con las correcciones futuras.',
    show: 'Mostrar los documentos',
    hide: 'Ocultar los documentos',
    include: 'Incluir este documento',
    done: (name, title) => `Listo. ${name} ya puede leer ${title}.`,
    onlyWith: (names) => `Solo se puede abrir junto con: ${names}.`,
    needsReview: 'Para incluirlo, revise primero lo demás que comparte.',
    review: 'Revisar lo que comparte',
    failed: 'No pudimos comprobar si queda fuera algún documento nuevo.',
    uncheckedAt: (hospitals) =>
      `No pudimos comprobar todos los documentos nuevos en ${hospitals}. Puede que alguno quede fuera.`,
  },
  showAll: (n) => `Ver los ${n} documentos`,
  tooMany: 'Son demasiados registros sueltos. Desmarque algunos, o vuelva atrás y marque el tema.',
  included: (names) => `Usted decidió incluir: ${names}.`,
  failed:
    'No pudimos comprobar qué queda fuera. Puede faltar una alergia o un medicamento, así que dígale a su médico cuáles tiene.',
  unchecked: (hospitals) =>
    `No pudimos comprobar todos sus registros en ${hospitals}. Puede faltar una alergia o un medicamento, así que dígale a su médico cuáles tiene.`,
  limited:
    'Su nivel de acceso no permite comprobar todo lo que queda fuera. Todas las personas con su nivel ven esta nota. Dígale al médico las alergias y los medicamentos que conozca.',
  checkAgain: 'Comprobar de nuevo',
}
