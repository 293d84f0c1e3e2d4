import java.io.FileInputStream;
import java.security.KeyStore;
import java.security.cert.*;
import javax.net.ssl.*;

/** Prints what Java's default trust manager says of each chain. Arguments: ROOT CHAIN... */
class Trusts {
  static X509Certificate[] read(String path) throws Exception {
    try (var file = new FileInputStream(path)) {
      var factory = CertificateFactory.getInstance("X.509");
      return factory.generateCertificates(file).toArray(new X509Certificate[0]);
    }
  }

  public static void main(String[] paths) throws Exception {
    var store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null);
    store.setCertificateEntry("root", read(paths[0])[0]);
    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    var manager = (X509TrustManager) factory.getTrustManagers()[0];
    for (int i = 1; i < paths.length; i++) {
      try {
        manager.checkServerTrusted(read(paths[i]), "ECDHE_ECDSA");
        System.out.println("trusted");
      } catch (CertificateException refusal) {
        System.out.println(refusal.getMessage());
      }
    }
  }
}
