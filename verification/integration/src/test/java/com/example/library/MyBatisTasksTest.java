package com.example.library;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.baomidou.mybatisplus.core.metadata.IPage;
import com.baomidou.mybatisplus.core.metadata.OrderItem;
import com.baomidou.mybatisplus.extension.activerecord.AbstractModel;
import com.github.pagehelper.Page;
import com.github.pagehelper.PageHelper;
import com.github.pagehelper.PageInfo;
import com.github.pagehelper.PageInterceptor;
import java.util.List;
import java.util.Properties;
import java.util.function.Function;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Insert;
import org.apache.ibatis.annotations.Many;
import org.apache.ibatis.annotations.Options;
import org.apache.ibatis.annotations.Result;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.mapping.FetchType;
import org.apache.ibatis.session.SqlSession;
import org.apache.ibatis.session.SqlSessionFactory;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.apache.ibatis.transaction.jdbc.JdbcTransactionFactory;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.OffRole;
import org.hatask.Role;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Checks tasks that use MyBatis and its paging plugins, called on the executing node and from another node. */
@HaClusterTest(
        nodes = 0,
        classes = {EngineAlone.Application.class, MyBatisTasksTest.Books.class})
@ExtendWith(OutputCaptureExtension.class)
@TasksInH2
@Extended
class MyBatisTasksTest {

    private static final DataSource DATABASE = new DriverManagerDataSource("jdbc:h2:mem:mybatis;DB_CLOSE_DELAY=-1");

    private static SqlSessionFactory sessions;
    private static HaTestCluster cluster;

    public static class Book {
        Integer id;
        private List<Integer> laterIds;

        public List<Integer> getLaterIds() {
            return laterIds;
        }
    }

    /** {@code Model} adds no state to this base class, and is in another jar. */
    static class Loan extends AbstractModel<Loan> {

        Class<?> table() {
            return entityClass;
        }
    }

    interface BookMapper {

        @Select("select id from book")
        List<Book> all();

        @Select("select id from book where id = #{id}")
        @Result(property = "laterIds", column = "id", many = @Many(select = "laterIds", fetchType = FetchType.LAZY))
        Book find(int id);

        @Select("select id from book where id > #{id} order by id")
        List<Integer> laterIds(int id);

        @Insert("insert into draft values (default)")
        @Options(useGeneratedKeys = true, keyProperty = "id")
        int draft(Book book);
    }

    static class Books {

        @HaTask
        public List<Book> all() {
            return query(BookMapper::all);
        }

        @HaTask
        public List<Integer> ids() {
            return all().stream().map(book -> book.id).toList();
        }

        @HaTask
        public List<Book> fail() {
            throw new IllegalStateException("before the query");
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void export() {}

        @HaTask(role = Role.WORKER, offRole = OffRole.SKIP)
        public void onWorker() {}

        @HaTask
        public Book find(int id) {
            return query(mapper -> mapper.find(id));
        }

        @HaTask
        public int draft(Book book) {
            return query(mapper -> mapper.draft(book));
        }

        @HaTask
        public Loan renew(Loan loan) {
            return loan;
        }

        @HaTask
        public IPage<Book> page(IPage<Book> request) {
            return request.setRecords(all().subList(0, (int) request.getSize())).setTotal(5);
        }
    }

    private static <T> T query(Function<BookMapper, T> query) {
        try (SqlSession session = sessions.openSession(true)) {
            return query.apply(session.getMapper(BookMapper.class));
        }
    }

    @BeforeAll
    static void start(HaTestCluster nodes) {
        new JdbcTemplate(DATABASE)
                .execute("create table book (id int primary key); insert into book values 1, 2, 3, 4, 5;"
                        + " create table draft (id int generated by default as identity)");
        var configuration = new org.apache.ibatis.session.Configuration(
                new Environment("test", new JdbcTransactionFactory(), DATABASE));
        PageInterceptor paging = new PageInterceptor();
        paging.setProperties(new Properties());
        configuration.addInterceptor(paging);
        configuration.addMapper(BookMapper.class);
        sessions = new SqlSessionFactoryBuilder().build(configuration);
        cluster = nodes;
        cluster.add("caller", "ha.node.accepts-tasks=false");
        cluster.add("executor");
    }

    private static Books books(String node) {
        return cluster.node(node).bean(Books.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"caller", "executor"})
    void theCallersPageAppliesToTheQueryOfTheTaskAndToNoLaterQuery(String node) {
        Page<Book> started = PageHelper.startPage(2, 2, "id desc");

        List<Book> found = books(node).all();

        assertThat(found).extracting(book -> book.id).containsExactly(3, 2);
        assertThat(new PageInfo<>(found).getTotal()).isEqualTo(5);
        assertThat(started.toPageInfo().getPages()).isEqualTo(3);
        assertThat(started.size()).isEqualTo(2);
        assertThat(query(BookMapper::all)).hasSize(5);
        assertThat(books(node).all()).hasSize(5);
    }

    @Test
    void aTaskThatDoesNotReturnThePageIsReported(CapturedOutput output) {
        PageHelper.offsetPage(1, 3);

        assertThat(books("caller").ids()).containsExactly(2, 3, 4);

        assertThat(PageHelper.getLocalPage()).isNull();
        assertThat(output).contains("ids is called after PageHelper.startPage");
    }

    @Test
    void aFailedCallLeavesNoPageOnEitherThread() {
        PageHelper.startPage(1, 2);
        assertThatIllegalStateException().isThrownBy(books("caller")::fail);
        assertThat(books("caller").all()).hasSize(5);

        PageHelper.startPage(1, 2);
        assertThatExceptionOfType(HaTaskRejectedException.class).isThrownBy(books("caller")::export);
        assertThat(PageHelper.getLocalPage()).isNull();
    }

    @Test
    void aSkippedCallLeavesNoPage() {
        Books onMaster = cluster.master().bean(Books.class);
        PageHelper.startPage(1, 2);

        onMaster.onWorker();

        assertThat(PageHelper.getLocalPage()).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"caller", "executor"})
    void aLazyPropertyArrivesLoaded(String node) {
        assertThat(query(mapper -> mapper.find(3)).getClass()).isNotEqualTo(Book.class);

        Book found = books(node).find(3);

        assertThat(found).isExactlyInstanceOf(Book.class);
        assertThat(found.getLaterIds()).containsExactly(4, 5);
    }

    @Test
    void aPageOfMyBatisPlusIsAnArgumentAndAResult() {
        var request = new com.baomidou.mybatisplus.extension.plugins.pagination.Page<Book>(1, 2);

        IPage<Book> page = books("caller").page(request.addOrder(OrderItem.asc("id")));

        assertThat(page.getRecords()).extracting(book -> book.id).containsExactly(1, 2);
        assertThat(page.getPages()).isEqualTo(3);
        assertThat(page.orders()).extracting(OrderItem::getColumn).containsExactly("id");
    }

    @ParameterizedTest
    @ValueSource(strings = {"caller", "executor"})
    void anActiveRecordOfMyBatisPlusKeepsTheClassThatSelectsItsTable(String node) {
        assertThat(books(node).renew(new Loan()).table()).isEqualTo(Loan.class);
    }

    @Test
    void aGeneratedKeyThatTheCallerCannotSeeIsReported(CapturedOutput output) {
        books("caller").draft(new Book());

        assertThat(output).contains("draft modifies its argument 'book'");
    }
}
