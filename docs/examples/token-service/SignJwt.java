import com.google.gson.Gson;
import com.google.gson.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;

/** Signs JWTs with a key in Signet. To print one, run: java -cp gson.jar SignJwt.java */
public final class SignJwt {
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final Gson JSON = new Gson();
    private static volatile String signetToken;

    private static JsonObject post(String path, Object body, String token) throws IOException, InterruptedException {
        var request = HttpRequest.newBuilder(URI.create(System.getenv("SIGNET_ADDR")).resolve("/v1/" + path))
            .header("X-Vault-Token", token)
            .timeout(Duration.ofSeconds(10))
            .POST(HttpRequest.BodyPublishers.ofString(JSON.toJson(body)));
        var response = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() == 200) return JSON.fromJson(response.body(), JsonObject.class);
        throw new IOException("Signet responded with " + response.statusCode() + ": " + response.body());
    }

    private static String readId(String variable) throws IOException {
        var file = Objects.requireNonNull(System.getenv(variable), variable + " isn't set");
        return Files.readString(Path.of(file)).replace("\uFEFF", "").strip();
    }

    private static String sign(Map<String, ?> claims) throws IOException, InterruptedException {
        var response = post("transit/sign/tokens", Map.of("alg", "RS256", "claims", claims), signetToken);
        return response.getAsJsonObject("data").get("token").getAsString();
    }

    public static String signJwt(Map<String, ?> claims) throws IOException, InterruptedException {
        try {
            if (signetToken != null) return sign(claims);
        } catch (IOException error) {
            if (!error.toString().contains("\"invalid_token\"")) throw error;
        }

        // There is no Signet token yet, or it has expired or was revoked.
        var ids = Map.of("role_id", readId("SIGNET_ROLE_ID_FILE"), "secret_id", readId("SIGNET_SECRET_ID_FILE"));
        signetToken = post("auth/approle/login", ids, "").getAsJsonObject("auth").get("client_token").getAsString();
        return sign(claims);
    }

    public static void main(String[] args) throws IOException, InterruptedException {
        System.out.println(signJwt(Map.of("sub", "user:1", "exp", Instant.now().getEpochSecond() + 15 * 60)));
    }
}
