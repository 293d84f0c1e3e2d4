// Uses a gateway through HAPI's generic client, with its default settings. Prints one line a step.
import ca.uhn.fhir.context.FhirContext;
import ca.uhn.fhir.rest.client.interceptor.BearerTokenAuthInterceptor;
import ca.uhn.fhir.rest.server.exceptions.BaseServerResponseException;
import java.util.HexFormat;
import java.util.function.Supplier;
import org.hl7.fhir.r4.model.*;

public class Client {
  static void step(String name, Supplier<Object> action) {
    try {
      System.out.println(name + "\t" + action.get());
    } catch (BaseServerResponseException refusal) {
      System.out.println(name + "\t" + refusal.getMessage());
    }
  }

  /** Takes the base URL, a token and a family name. */
  public static void main(String[] args) {
    var client = FhirContext.forR4().newRestfulGenericClient(args[0]);
    client.registerInterceptor(new BearerTokenAuthInterceptor(args[1]));
    var patient = new Patient().setBirthDateElement(new DateType("1971-04-05"));
    patient.addName().setFamily(args[2]).addGiven("Noor");
    patient.addIdentifier().setSystem("urn:test:clients").setValue(args[2]);
    var me = client.create().resource(patient).execute().getId().toUnqualifiedVersionless();
    var pulse = new Observation().setStatus(Observation.ObservationStatus.FINAL);
    pulse.setSubject(new Reference(me)).getCode().setText("Pulse");
    var id = client.create().resource(pulse).execute().getId().toUnqualifiedVersionless();
    for (int i = 0; i < 2; i++) client.create().resource(pulse).execute();

    step("read", () ->
        client.read().resource(Observation.class).withId(id).execute().getCode().getText());
    step("page", () -> {
      var first = client.search().forResource(Observation.class)
          .where(Observation.PATIENT.hasId(me)).count(2).returnBundle(Bundle.class).execute();
      var second = client.loadPage().next(first).execute();
      return first.getEntry().size() + "," + second.getEntry().size();
    });
    step("search", () -> client.search().forResource(Patient.class)
        .where(Patient.NAME.matches().value(args[2])).returnBundle(Bundle.class).execute()
        .getEntry().stream().anyMatch(each -> each.getFullUrl().endsWith(me.getValue())));
    step("patch", () -> {
      var patch = "[{\"op\":\"replace\",\"path\":\"/status\",\"value\":\"amended\"}]";
      var outcome = client.patch().withBody(patch).withId(id).execute();
      return ((Observation) outcome.getResource()).getStatus().toCode();
    });
    step("delete", () -> {
      client.delete().resourceById(id).execute();
      return client.read().resource(Observation.class).withId(id).execute();
    });
    step("validate", () -> {
      var outcome = client.validate().resource(pulse.setStatus(null)).execute();
      return ((OperationOutcome) outcome.getOperationOutcome()).getIssueFirstRep().getDiagnostics();
    });
    step("attachment", () -> {
      var file = new Binary().setContentType("image/png").setData(new byte[] {0, -1, -128, 10});
      var url = client.create().resource(file).execute().getId().getValue();
      var note = new DocumentReference().setStatus(Enumerations.DocumentReferenceStatus.CURRENT);
      note.setSubject(new Reference(me)).addContent().getAttachment().setUrl(url);
      var stored = (DocumentReference) client.create().resource(note).execute().getResource();
      var filed = stored.getContentFirstRep().getAttachment().getUrl();
      var read = client.read().resource(Binary.class).withUrl(filed).execute();
      return HexFormat.of().formatHex(read.getData());
    });
    step("summary", () -> client.operation().onInstance(me).named("$summary")
        .withNoParameters(Parameters.class).returnResourceType(Bundle.class).execute()
        .getType().toCode());
  }
}
