// Lists, opens and polls with HAPI's generic client. pollers.ts describes input and output.
import ca.uhn.fhir.context.FhirContext;
import ca.uhn.fhir.rest.client.api.IGenericClient;
import ca.uhn.fhir.rest.client.interceptor.BearerTokenAuthInterceptor;
import ca.uhn.fhir.rest.param.DateRangeParam;
import java.util.*;
import java.util.stream.*;
import org.hl7.fhir.r4.model.*;

public class Poller {
  static IGenericClient client;

  static void say(String name, Stream<String> fields) {
    System.out.println(name + fields.map(field -> "\t" + field).collect(Collectors.joining()));
  }

  static <T> List<List<T>> pagesOf(Bundle first, Class<T> type) {
    return Stream.iterate(first, Objects::nonNull,
            page -> page.getLink("next") == null ? null : client.loadPage().next(page).execute())
        .map(page -> page.getEntry().stream().map(entry -> entry.getResource())
            .filter(type::isInstance).map(type::cast).toList())
        .toList();
  }

  /** Returns the watermark for the next poll. */
  static InstantType poll(String name, Bundle first) {
    for (var page : pagesOf(first, Observation.class))
      say(name, page.stream().map(each ->
          each.getIdPart() + " " + each.getMeta().getVersionId() + " " + each.getValue()));
    return first.getMeta().getLastUpdatedElement();
  }

  public static void main(String[] args) {
    client = FhirContext.forR4().newRestfulGenericClient(args[0]);
    client.registerInterceptor(new BearerTokenAuthInterceptor(args[1]));
    var list = client.search().forResource(Patient.class).count(Integer.parseInt(args[3]))
        .returnBundle(Bundle.class).execute();
    for (var page : pagesOf(list, Patient.class)) {
      say("patients", page.stream().map(Patient::getIdPart));
      for (var patient : page) {
        if (!args[2].equals(patient.getNameFirstRep().getFamily())) continue;
        var opened = client.read().resource(Patient.class).withId(patient.getIdPart()).execute();
        say("opened", Stream.of(opened.getBirthDateElement().getValueAsString()));
      }
    }
    System.out.println("done");

    var historySince = new InstantType(args[4]);
    var searchSince = historySince;
    for (var input = new Scanner(System.in); input.hasNextLine(); input.nextLine()) {
      historySince = poll("history", client.history().onType(Observation.class)
          .returnBundle(Bundle.class).since(historySince).count(4).execute());
      searchSince = poll("search", client.search().forResource(Observation.class)
          .lastUpdated(new DateRangeParam().setLowerBoundInclusive(searchSince.getValue()))
          .count(4).returnBundle(Bundle.class).execute());
      System.out.println("done");
    }
  }
}
