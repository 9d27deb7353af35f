package shop;

public class Words {
    public static String page() {
        return new com.google.gson.Gson().toJson("one") + " as " + System.getProperty("user.name");
    }
}
