package acme.common;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.hatask.internal.codec.StateFormat;
import org.hatask.internal.codec.format.ValueCodecException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.core.convert.TypeDescriptor;

/** Tests an exception of a shared module, whose package lies beside that of the application. */
@ExtendWith(OutputCaptureExtension.class)
class SharedExceptionTest {

    interface ErrorCode {}

    enum Codes implements ErrorCode {
        SOLD_OUT,
        WITH_BODY {}
    }

    record CustomCode(String text) implements ErrorCode {}

    static class BusinessException extends RuntimeException {

        final ErrorCode code;
        List<ErrorCode> further;
        Object detail;

        BusinessException(ErrorCode code) {
            this.code = code;
        }
    }

    private final StateFormat shop = new StateFormat(1 << 20, List.of("acme.shop"));

    private StateFormat.Values errors(StateFormat format) {
        return format.values(Map.of("error", Throwable.class), getClass().getClassLoader(), List.of());
    }

    private BusinessException copy(StateFormat.Values errors, BusinessException error) throws ValueCodecException {
        return (BusinessException) errors.read(errors.write(error), "n2")[0];
    }

    @Test
    void anEnumInThePackageOfItsInterfaceArrives(CapturedOutput output) throws Exception {
        BusinessException error = new BusinessException(Codes.SOLD_OUT);
        error.further = List.of(Codes.WITH_BODY);

        BusinessException copy = copy(errors(shop), error);

        assertThat(copy.code).isSameAs(Codes.SOLD_OUT);
        assertThat(copy.further).containsExactly(Codes.WITH_BODY);
        assertThat(output).doesNotContain("BusinessException");
    }

    @Test
    void eachDroppedFieldCausesOneWarningWithoutItsValue(CapturedOutput output) throws Exception {
        BusinessException error = new BusinessException(new CustomCode("s3cret"));
        error.detail = Codes.SOLD_OUT;

        errors(shop).write(new IllegalStateException(error));
        BusinessException copy = copy(errors(shop), error);

        assertThat(copy.code).isNull();
        assertThat(copy.detail).isNull();
        assertThat(output.getAll())
                .containsOnlyOnce("BusinessException.code")
                .containsOnlyOnce("BusinessException.detail")
                .contains("WARN", "@AutoConfigurationPackage")
                .doesNotContain("s3cret", "SOLD_OUT");
    }

    @ParameterizedTest
    @CsvSource({"org.springframework.shop, true", "org.spring, false", "org.acme.shop, false", "shop, false"})
    void onlyAnExceptionOfTheApplicationsOrganizationCausesAWarning(
            String application, boolean warns, CapturedOutput output) throws Exception {
        TypeDescriptor text = TypeDescriptor.valueOf(String.class);

        errors(new StateFormat(1 << 20, List.of(application)))
                .write(new ConversionFailedException(text, text, "x", new IllegalStateException()));

        assertThat(output.getAll().contains("ConversionFailedException.targetType"))
                .isEqualTo(warns);
    }

    @Test
    void aStoredExceptionHasNoCodeAndCausesNoWarning(CapturedOutput output) throws Exception {
        assertThat(copy(errors(shop).forStore(), new BusinessException(Codes.SOLD_OUT)).code)
                .isNull();
        assertThat(output).doesNotContain("BusinessException");
    }

    @Test
    void theInputCannotNameAnotherClassBehindTheInterface() throws Exception {
        String json = new String(errors(shop).write(new BusinessException(Codes.SOLD_OUT)), UTF_8);
        byte[] forged = json.replace("$Codes", "$CustomCode").getBytes(UTF_8);

        assertThatThrownBy(() -> errors(shop).read(forged, "n2")).hasMessageContaining("not allowed");
    }
}
