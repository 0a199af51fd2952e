import com.google.gson.Gson;
import com.google.gson.JsonObject;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;
import java.util.Scanner;

/** Calls SignJwt.java for sign_jwt_test.go, which describes the commands and the output. */
public final class SignJwtDriver {
    private static final Gson JSON = new Gson();

    private static void sign(String subject) {
        try {
            var token = SignJwt.signJwt(Map.of("sub", subject));
            System.out.println(JSON.toJson(Map.of("subject", subject, "token", token)));
        } catch (Exception error) {
            var trace = new StringWriter();
            error.printStackTrace(new PrintWriter(trace));
            System.out.println(JSON.toJson(Map.of("subject", subject, "error", trace.toString())));
        }
    }

    public static void main(String[] args) {
        var lines = new Scanner(System.in, "UTF-8");
        while (lines.hasNextLine()) {
            for (var subject : JSON.fromJson(lines.nextLine(), JsonObject.class).getAsJsonArray("threads")) {
                new Thread(() -> sign(subject.getAsString())).start();
            }
        }
    }
}
