import type * as en from '../writing.ts'

export const text: typeof en.text = {
  uploadLead: 'Agregue una carta o un resultado que tenga. Quien lo lea verá que viene de usted.',
  notWatched: 'No se avisa a nadie cuando lo agrega. Si necesita atención, llame a su médico.',
  keptAt: '¿Qué hospital debe guardarlo?',
  title: 'Título',
  date: 'Fecha del documento (opcional)',
  files: 'Archivos o fotos',
  filesHint: (files, megabytes) =>
    `PDF, fotos o texto. Agregue uno por página: hasta ${files} archivos y ${megabytes} MB en total.`,
  remove: 'Quitar',
  removeFile: (name) => `Quitar ${name}`,
  save: 'Agregar a mis registros',
  saving: 'Guardando… Un archivo grande puede tardar unos minutos.',
  saved: 'El documento se guardó.',
  savedSensitive:
    'Se marcó como delicado, por lo que dice o porque no podemos leer imágenes. Solo puede abrirlo quien tenga permiso para ver registros delicados.',
  seeRecords: 'Ver mis registros',
  another: 'Agregar otro',
  needsTitle: 'Póngale un título al documento.',
  needsContent: 'Aún no hay nada que guardar.',
  futureDate: 'Revise la fecha. No puede estar en el futuro.',
  unreadableFile: 'No pudimos leer un archivo de este dispositivo. Quítelo y elíjalo de nuevo.',
  problems: {
    DOCUMENT_TYPE_REFUSED:
      'Un archivo está vacío o es de un tipo que no aceptamos. Guárdelo como PDF.',
    GATEWAY_TOO_LARGE: 'Los archivos son muy grandes o son demasiados. Agréguelos por partes.',
    DOCUMENT_LIMIT_REACHED:
      'Ya agregó todo lo que este hospital acepta en un año. Pida al hospital que lo agregue por usted.',
    DOCUMENT_REMOVED: 'Este documento se guardó antes y después se quitó.',
    DOCUMENT_NO_CHART:
      'Este hospital no tiene un expediente abierto donde ponerlo. No se guardó nada.',
    COLLECTION_REFUSED:
      'Una opción de privacidad de este expediente prohíbe al hospital guardar un registro así. No se guardó nada.',
    IMPORT_CHART_FULL: 'Este expediente está lleno. No se guardó nada.',
    REPORT_LIMIT_REACHED: 'Ha enviado muchos avisos. Para este, llame al hospital.',
    GATEWAY_NOT_FOUND: 'Este hospital no puede hacer eso aquí. Llame al hospital.',
  },

  report: 'Avisar de un error',
  reportLead: (place) =>
    `Esto llega a la oficina de expedientes y al responsable de privacidad de ${place}. Reciben su nombre y lo que escriba aquí, pero no el registro. Si es urgente, llame a su médico.`,
  about: 'Qué registro',
  reason: '¿Qué está mal?',
  reasons: {
    incorrect: 'Tiene un dato incorrecto',
    outdated: 'Ya no es cierto',
    'not-mine': 'Es de otra persona',
    duplicate: 'Aparece dos veces',
  },
  message: '¿Qué debería decir?',
  keepPrivate: 'Solo puede leer esto el responsable de privacidad',
  keepPrivateHint: 'Siempre es así con un registro delicado.',
  send: 'Enviar el aviso',
  sent: 'Su aviso se envió. La respuesta estará en Correcciones.',
  seeReports: 'Ver mis avisos',
  reportsLead: 'Si ve un error, abra el registro y elija “Avisar de un error”.',
  noReports: 'No tiene avisos aquí',
  sentOn: (date) => `Enviado el ${date}`,
  waiting: 'En espera de respuesta',
  outcomes: { accepted: 'El hospital está de acuerdo', declined: 'El registro queda como está' },
  answeredBy: (name, date) => `${name} respondió el ${date}:`,
}
